#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

// Detects that the log file was replaced by another file, such as a backup. SQLite does not detect this: it
// replays a write-ahead log left by a crash onto whatever database file is next to it.
//
// A node records its lease epoch in the file `PATH-epoch` once the database file itself contains that epoch.
// A file with an older epoch must then be a replacement. So must a file whose header declares no write-ahead
// log, as in the backups that a node makes.
namespace meridian::control {

// Returns a URI for SQLITE_OPEN_URI that opens `path` as immutable: without locks, without the write-ahead
// log, and without modifications.
std::string immutable_sqlite_uri(const std::string& path);

// Returns true if the log at `path` was replaced and no new era has started in it. The old file's write-ahead
// log is then renamed to `PATH-wal.unused`, so that SQLite ignores it. Call before SQLite opens the file.
[[nodiscard]] Result<bool> detect_replaced_log(const std::string& path);
// Clears the replacement marker. Call once the new era has started.
void clear_replacement_marker(const std::string& path);

// Records an epoch that has been checkpointed into the database file itself.
void write_epoch_marker(const std::string& path, std::uint64_t epoch);

// Returns true if another process has the database open.
bool is_database_in_use(const std::string& path);

}  // namespace meridian::control
