#pragma once
// RandomUser: performs random operations on a cluster, and describes each result as text. The text
// has no ids, so two users with the same seeds must produce the same text, however their clusters
// are split. Owned by one test case.

#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"

#include "tests/core/namespace/groups/groups_fixture.h"

namespace dogfs::metadata {

class RandomUser {
 public:
  explicit RandomUser(GroupsFixture& fs) : fs_(fs) {}

  // Performs the action that `seed` selects, and describes its result.
  std::string act(uint64_t seed);
  // Describes all names with their lengths and sums, and all versions of objects.
  std::string describe_state();

 private:
  struct Upload {
    UploadStarted started;
    std::string path;
    uint64_t length = 0;
  };
  struct Multipart {
    ObjectName name;
    std::string id;
    std::vector<NamedPart> parts = {};
    uint64_t length = 0;
  };

  std::string path(uint64_t depth_min = 1);
  std::string file_path();
  ObjectName object_name();
  std::string content();
  std::string say(const Operation& operation);
  Result<Upload> write_blocks(const StartUpload& start);

  std::string change_names();
  std::string change_contents();
  std::string upload();
  std::string change_settings();
  std::string hold();
  std::string change_objects();
  std::string delete_version();
  std::string multipart();
  std::string put_part(Multipart& upload);
  std::string clean_up();
  std::string look();

  // The actions of a mount, defined in random_mount.cc.
  std::string use_mount();
  std::string mounted_path();
  std::optional<InodeName> open(const std::string& path);
  std::string claim(const InodeName& file);
  std::string write_in_place(const InodeName& file);

  std::string describe(const std::string& path);
  std::string list(const std::string& path, bool recursive);
  std::string list_objects(ObjectsQuery query);

  GroupsFixture& fs_;
  Random random_{0};
  std::string subject_;  // the paths and keys that the action has chosen
  uint64_t clock_ = 0;
  std::vector<Upload> uploads_;
  std::vector<std::pair<UploadStarted, FileHandle>> holds_;
  std::vector<Multipart> multiparts_;
  std::vector<FileHandle> claims_;
};

}  // namespace dogfs::metadata
