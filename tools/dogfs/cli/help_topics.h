#pragma once
// What --help says about a command beyond its options: its group among its siblings, examples, and
// its page of the manual. One table serves `dogfs`, `dogfs-sim` and `dogfs-bench`. A new command
// needs a row there; tests/process/help_test.cc fails without it.

#include <cstddef>
#include <string_view>

namespace dogfs::tool {

struct HelpTopic {
  size_t rank = 0;            // siblings are listed in this order
  std::string_view group;     // heading in the parent's help; empty in short lists
  std::string_view page;      // file in tools/manual
  std::string_view examples;  // command lines, separated by line ends
};

// `command` is a full name, as in "dogfs cluster up". A command without a row has no examples.
HelpTopic help_topic(std::string_view command);

}  // namespace dogfs::tool
