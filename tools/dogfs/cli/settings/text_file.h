#pragma once
// Small files that are written atomically, even across a crash, such as the configuration of a
// local cluster and the pid files of its servers.

#include <filesystem>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::tool {

// Durably replaces the content of `path` with `text`. After an error the file is as it was. `path`
// with ".dogfs-new" at its end is the temporary file. kNotFound, kDenied, kNoSpace, kIo.
Result<void> replace_file(const std::filesystem::path& path, std::string_view text);

enum class Existing : uint8_t { kRefuse, kReplace };
// Like replace_file(), but only the owner can ever read the file. kExists under kRefuse.
Result<void> write_secret_file(const std::filesystem::path& path, std::string_view text,
                               Existing existing);

// A missing file is no error. kDenied, kIo.
Result<void> remove_durably(const std::filesystem::path& path);

// Reads a file of up to 64 KiB. Errors: kNotFound, kDenied, kIo, kInvalid.
Result<std::string> read_small_file(const std::filesystem::path& path);
// Reads a small JSON file and normalises its text (core/base/saved_text.h), without parsing it.
Result<std::string> read_json_text(const std::filesystem::path& path);
// Fails with kInvalid if writing `output` would overwrite `input`, even under another name.
Result<void> check_spares_input(const std::filesystem::path& output,
                                const std::filesystem::path& input);
// Whether the path exists. An error, such as denied access, counts as false.
bool file_exists(const std::filesystem::path& path);

}  // namespace dogfs::tool
