#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control-plane/store/sqlite_log_file.h"

// Verifies and restores backups of a file-based log. All functions block.
namespace meridian::control {

// Verifies a backup without modifying it: every entry must be present, match its checksum and apply after the
// previous entry. Returns the sequence number of the last entry.
[[nodiscard]] Result<std::uint64_t> verify_log_backup(const std::string& path);

struct RestoredLog {
  std::uint64_t seq = 0;                 // sequence number of the last entry
  std::string old_log_path;              // path where the replaced log was preserved; empty if there was none
  std::vector<std::string> credentials;  // describes each token and join token of the backup
};
// Replaces the log at `path`, which must not be in use, with a backup. The backup is copied and verified
// first. After a crash, either the old or the new log is in place, intact.
[[nodiscard]] Result<RestoredLog> restore_backup(const std::string& backup, const std::string& path);

// Starts a new generation (era) of the log after a restore. The restored log reuses the sequence numbers of
// lost entries. Without a new era, a new purge could get a number that edges have already passed, and would
// miss responses cached since then. Returns the sequence number of the era entry, or 0 if the log is empty
// and needs none.
[[nodiscard]] Result<std::uint64_t> start_log_generation_after_restore(SqliteLogFile& file,
                                                                       const std::string& node,
                                                                       std::int64_t wall_ms);

}  // namespace meridian::control
