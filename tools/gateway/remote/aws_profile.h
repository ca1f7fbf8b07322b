#pragma once
// The settings that Amazon's tools share: the variables AWS_*, and the profiles in ~/.aws/config
// and ~/.aws/credentials. No metadata service is asked. The calls block; no error shows a secret.

#include <initializer_list>
#include <map>
#include <string>

#include "core/base/error.h"
#include "nodes/gateway/import/bucket_client.h"

namespace dogfs::tool {

// The first value that is neither null nor blank, without its padding.
std::string first_setting(std::initializer_list<const char*> values);

struct AwsProfile {
  std::string name;
  std::map<std::string, std::string> settings = {};  // a nested key is "s3.addressing_style"

  // Empty if the key is not set.
  const char* operator[](const std::string& key) const;
};

// `chosen` is the value of --aws-profile. If it is empty, AWS_PROFILE or "default" names the
// profile, and an access key in the variables takes precedence. kInvalid; errors of the files.
Result<AwsProfile> load_aws_profile(const std::string& chosen);
Result<nodes::S3Credentials> load_aws_credentials(const std::string& chosen);

}  // namespace dogfs::tool
