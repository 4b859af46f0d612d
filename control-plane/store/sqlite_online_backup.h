#pragma once

#include <memory>
#include <string>

#include "control-plane/log/log_backup.h"

struct sqlite3;

namespace meridian::control {

// Copies a database to a new file incrementally, with SQLite's online backup API. Writes made through the
// same connection meanwhile are included. Blocks; use it on that connection's thread.
class SqliteOnlineBackup {
 public:
  // Starts a copy. `source` must outlive it. Replaces any file that a killed process left at `path`.
  [[nodiscard]] static Result<std::unique_ptr<SqliteOnlineBackup>> begin(sqlite3* source,
                                                                         const std::string& path);
  ~SqliteOnlineBackup();
  SqliteOnlineBackup(const SqliteOnlineBackup&) = delete;
  SqliteOnlineBackup& operator=(const SqliteOnlineBackup&) = delete;

  // Copies up to `pages` pages. Returns nullptr while more remain, and finally the finished copy, whose file
  // is already unlinked.
  [[nodiscard]] Result<std::shared_ptr<const LogBackupFile>> copy_pages(int pages);

 private:
  struct Handles;
  SqliteOnlineBackup(std::string path, std::unique_ptr<Handles> handles);
  Failure make_error(int code) const;

  const std::string path_;
  std::unique_ptr<Handles> handles_;
};

// Returns the temporary path for a copy of the log at `path`, used while making a backup or restoring one.
inline std::string temporary_copy_path(const std::string& path) { return path + "-copy"; }

// Marks the header of a complete, unused database as having no write-ahead log.
[[nodiscard]] Result<void> clear_wal_flag(const std::string& path);

}  // namespace meridian::control
