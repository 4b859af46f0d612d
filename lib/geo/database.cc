#include "lib/geo/database.h"

#include <utility>
#include <vector>

#include "lib/base/text_encoding.h"
#include "lib/geo/archive.h"
#include "lib/geo/geofeed.h"
#include "lib/geo/memory_file.h"
#include "lib/geo/mmdb.h"

namespace meridian::geo {
namespace {

constexpr std::int64_t kMaxAgeDays = 90;

// Distinguishes a geofeed from an MMDB file, whose leading search tree always contains NUL bytes.
bool is_text(std::string_view bytes) {
  return !bytes.empty() && bytes.substr(0, 4096).find('\0') == std::string_view::npos;
}

Result<MemoryFile> memory_file_with(std::string_view bytes) {
  Result<MemoryFile> file = MemoryFile::create();
  if (!file) return file;
  if (auto written = file->append(bytes); !written) return Failure(written.error());
  return file;
}

// Extracts the archive's single MMDB file or, if it has none, its single CSV file.
Result<MemoryFile> extract_database(std::string_view archive, const std::string& name) {
  const Result<std::vector<TarEntry>> entries = list_tar_entries(archive, name);
  if (!entries) return Failure(entries.error());
  for (const std::string_view suffix : {".mmdb", ".csv"}) {
    std::vector<TarEntry> found;
    for (const TarEntry& entry : *entries) {
      // Skip the "._NAME" entries in which macOS tar stores file attributes.
      if (entry.name.ends_with(suffix) && !entry.name.starts_with("._")) found.push_back(entry);
    }
    if (found.size() == 1) return memory_file_with(found.front().content);
    if (found.empty()) continue;
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                name + " contains " + std::to_string(found.size()) + " " + std::string(suffix) +
                    " files; unpack it, and name the ones that you need");
  }
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, name + " contains no .mmdb or .csv file");
}

// Replaces the file by its content if it is compressed or an archive.
Result<void> unpack(MemoryFile& file, const std::string& name, std::uint64_t max_bytes) {
  Result<std::string_view> bytes = file.map_read_only();
  if (bytes && is_gzip(*bytes)) {
    Result<MemoryFile> plain = gunzip(*bytes, name, max_bytes);
    if (!plain) return Failure(plain.error());
    file = *std::move(plain);
    bytes = file.map_read_only();
  }
  if (!bytes) return Failure(bytes.error());
  if (!is_tar(*bytes)) return {};
  Result<MemoryFile> member = extract_database(*bytes, name);
  if (!member) return Failure(member.error());
  file = *std::move(member);
  return {};
}

Result<GeoDatabase> read_any_format(MemoryFile& file, const std::string& name, std::uint64_t max_bytes) {
  if (auto unpacked = unpack(file, name, max_bytes); !unpacked) return Failure(unpacked.error());
  const Result<std::string_view> bytes = file.map_read_only();
  if (!bytes) return Failure(bytes.error());
  const std::string decoded = begins_like_utf16(*bytes) ? normalize_text(std::string(*bytes)) : "";
  const std::string_view content = decoded.empty() ? *bytes : decoded;
  Result<GeoDatabase> database = is_text(content) ? read_geofeed(content, name) : read_mmdb(file, name);
  if (!database) return database;
  database->networks = database->table->v4.size() + database->table->v6.size();
  database->coverage = GeoFieldCoverage(*database->table);
  return database;
}

}  // namespace

Result<GeoDatabase> read_database(const std::string& path, std::uint64_t max_bytes) {
  Result<MemoryFile> copy = MemoryFile::copy_from_file(path, max_bytes);
  if (!copy) return Failure(copy.error());
  return read_any_format(*copy, path, max_bytes);
}

Result<GeoDatabase> parse_database(std::string_view bytes, const std::string& name) {
  Result<MemoryFile> copy = memory_file_with(bytes);
  if (!copy) return Failure(copy.error());
  return read_any_format(*copy, name, UINT64_MAX);
}

std::optional<std::string> outdated_database_warning(const GeoDatabase& database, const std::string& name,
                                                     std::int64_t now_ms) {
  if (database.built_s <= 0) return std::nullopt;
  const std::int64_t days = (now_ms / 1000 - database.built_s) / 86'400;
  if (days <= kMaxAgeDays) return std::nullopt;
  return "the data in " + name + " are " + std::to_string(days) + " days old, more than " +
         std::to_string(kMaxAgeDays) + ": networks that have moved since then are located wrongly";
}

}  // namespace meridian::geo
