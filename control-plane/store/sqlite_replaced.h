#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

// Detects that the log file was replaced by another file, such as a backup. SQLite does not detect this: it
// replays a write-ahead log left by a crash onto whatever database file is next to it.
//
// The database stores the leader epoch, a counter that grows with each election. Once a new epoch is in the
// database file itself, the node also writes it to the marker file `PATH-epoch`. The database counts as
// replaced in two cases:
//
// - Its epoch is lower than the marker's.
// - Its SQLite file header says that it is not in WAL mode, as in the backups that a node makes.
namespace meridian::control {

// Returns a URI for SQLITE_OPEN_URI that opens `path` as immutable: without locks, without the write-ahead
// log, and without modifications.
std::string immutable_sqlite_uri(const std::string& path);

// Returns true if the log at `path` was replaced, for example by a backup, and clear_replacement_marker() has
// not been called since. Call before SQLite opens the file.
//
// Side effect: renames the old file's write-ahead log to `PATH-wal.unused`, so that SQLite ignores it.
[[nodiscard]] Result<bool> detect_replaced_log(const std::string& path);
// Deletes `PATH-epoch`, so that the log no longer counts as replaced. Call once a new log generation (era)
// has started.
void clear_replacement_marker(const std::string& path);

// Records an epoch that has been checkpointed into the database file itself.
void write_leader_epoch_marker_file(const std::string& path, std::uint64_t epoch);

// Returns true if another process has the database open.
bool is_database_in_use(const std::string& path);

}  // namespace meridian::control
