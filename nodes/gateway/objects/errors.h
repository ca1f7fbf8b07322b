#pragma once
// Converts the cluster's errors to S3 errors, and back. Plain functions, which keep the cause in
// the message.

#include <type_traits>
#include <utility>

#include "core/base/error.h"
#include "core/s3/error.h"

namespace dogfs::nodes {

s3::Error to_s3_error(const Error& error);
template <class T>
s3::Result<T> to_s3_error(Result<T> result) {
  if (!result) return std::unexpected(to_s3_error(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

Error from_s3(const s3::Error& error);
template <class T>
Result<T> from_s3(s3::Result<T> result) {
  if (!result) return fail(from_s3(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

}  // namespace dogfs::nodes
