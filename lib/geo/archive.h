#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/geo/memory_file.h"

// Readers for the gzip and tar files in which geolocation databases are distributed. `name` identifies the
// file in error messages.
namespace meridian::geo {

bool is_gzip(std::string_view bytes);
// Decompresses all members of a gzip file (RFC 1952). Fails if the result exceeds `max_bytes` or the
// compression ratio is implausibly high.
[[nodiscard]] Result<MemoryFile> gunzip(std::string_view bytes, const std::string& name,
                                        std::uint64_t max_bytes);

struct TarEntry {
  std::string_view name;  // file name without directories
  std::string_view content;
};
bool is_tar(std::string_view bytes);
// Returns the regular files of a tar archive, as views into it.
[[nodiscard]] Result<std::vector<TarEntry>> list_tar_entries(std::string_view archive,
                                                             const std::string& name);

}  // namespace meridian::geo
