#pragma once

#include <memory>
#include <string>

#include "control-plane/log/log_copy.h"

struct sqlite3;

namespace meridian::control {

// Copies a database to a new file, some pages at a time, by SQLite's online backup. Writes of the same
// connection in between get into the copy, too. Blocking; on the thread of that connection.
class SqliteCopy {
 public:
  // `source` has to outlive the copying. Replaces what a killed process has left at `path`.
  [[nodiscard]] static Result<std::unique_ptr<SqliteCopy>> begin(sqlite3* source, const std::string& path);
  ~SqliteCopy();
  SqliteCopy(const SqliteCopy&) = delete;
  SqliteCopy& operator=(const SqliteCopy&) = delete;

  // Copies at most so many pages. Returns nullptr while there are more, and then the copy, whose file no
  // longer has a name.
  [[nodiscard]] Result<std::shared_ptr<const LogCopy>> copy_pages(int pages);

 private:
  struct Handles;
  SqliteCopy(std::string path, std::unique_ptr<Handles> handles);
  Failure make_error(int code) const;

  const std::string path_;
  std::unique_ptr<Handles> handles_;
};

// Where a copy of the log at `path` lies while it is being made: a backup, or what is to replace the log.
inline std::string temporary_copy_path(const std::string& path) { return path + "-copy"; }

// Says in the header of a complete database that nobody uses: no write-ahead log belongs to it.
[[nodiscard]] Result<void> clear_wal_flag(const std::string& path);

}  // namespace meridian::control
