#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

// Notices that another file has replaced a log, a backup for example. SQLite does not: it plays a write-ahead
// log that a crash has left over whatever file lies beside it.
//
// A node notes the epoch of its lease in the file `PATH-epoch`, as soon as the log's file itself has that
// epoch. From then on a file with an older epoch is another one. So is a file beside a write-ahead log whose
// header says that it has none, as in copies that a node has made.
namespace meridian::control {

// The name of `path` for SQLite when the file is to be read alone: without locks, without the files beside
// it, and without a change. For SQLITE_OPEN_URI.
std::string immutable_sqlite_uri(const std::string& path);

// Returns whether the log at `path` has been replaced and no new era has begun in it. The write-ahead log of
// the lost file is then named `PATH-wal.unused`, where SQLite does not look for it. Call this before SQLite
// opens the file.
[[nodiscard]] Result<bool> detect_replaced_log(const std::string& path);
// The new era has begun.
void clear_replacement_marker(const std::string& path);

// Notes an epoch that the file itself has, without its write-ahead log.
void write_epoch_marker(const std::string& path, std::uint64_t epoch);

// Whether another process has the database open.
bool is_database_in_use(const std::string& path);

}  // namespace meridian::control
