#pragma once

#include <cstdint>
#include <string>

#include "control-plane/store/sqlite_file.h"

// Backups of a log in a file. Blocking.
namespace meridian::control {

// Reads a copy of a log whole: every entry is there, has its checksum, and follows from the one before.
// Changes nothing. Returns the number of the last entry.
[[nodiscard]] Result<std::uint64_t> check_backup(const std::string& path);

struct RestoredLog {
  std::uint64_t seq = 0;     // of the last entry
  std::string old_log_path;  // where the log that was there is now; empty: there was none
};
// Puts a backup in the place of the log at `path`, which no process may be using. The backup is copied and
// checked first. A crash leaves one of the two logs in place, whole.
[[nodiscard]] Result<RestoredLog> restore_backup(const std::string& backup, const std::string& path);

// Begins a new era in a log that has been replaced: the log reuses the numbers of lost entries, and edges
// must not treat their stored responses as newer than its purges. Returns the number of the entry that says
// so; 0: the log is empty, and needs none.
[[nodiscard]] Result<std::uint64_t> start_era_after_restore(SqliteLogFile& file, const std::string& node,
                                                            std::int64_t wall_ms);

}  // namespace meridian::control
