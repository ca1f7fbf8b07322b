#pragma once
// Uploads from forms of web pages: a POST to the bucket whose body has the fields of a form, and
// the file. Who may send one says its policy, which the owner signed.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes::s3api {

// Whether the request is such a form. Nobody signs it as a whole: its handler finds out who sent
// it.
bool is_form(const S3Call& call);

}  // namespace dogfs::nodes::s3api
