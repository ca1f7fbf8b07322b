// dogfs-schema: prints the .proto file of all messages that have a describe() function.
#include <cstdio>

#include "tools/schema/schema.h"

int main() {
  const std::string text = dogfs::schema::proto_text(dogfs::schema::described_messages());
  if (std::fputs(text.c_str(), stdout) >= 0 && std::fflush(stdout) == 0) return 0;
  std::perror("dogfs-schema: cannot write the schema");
  return 1;
}
