#pragma once
// `dogfs bench python`: reads through the fsspec file system, as ratios to the same reads through
// s3fs. This side provides a secure cluster with a gateway; the module dogfs.benchmark measures.

#include <cstdint>
#include <filesystem>
#include <string>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

struct PythonBenchOptions {
  std::filesystem::path directory;  // empty: a temporary directory
  std::string interpreter = "python3";
  uint32_t rows = 1'000'000;  // the number of rows in the Parquet test file
  uint32_t files = 1000;      // small files of each size
  uint32_t rounds = 5;
};

Result<void> run_python_bench(Output& output, const PythonBenchOptions& options, int& signal);

}  // namespace dogfs::tool
