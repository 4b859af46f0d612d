#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/log_store.h"
#include "control-plane/store/sqlite_online_backup.h"

struct sqlite3;

namespace meridian::control {

struct SqliteOptions {
  std::string vfs = {};         // name of an SQLite VFS; empty means the default
  bool may_create = true;       // whether to create a missing file
  int checkpoint_pages = 1000;  // write-ahead log size that triggers a checkpoint

  // If true, opens a backup file read-only, ignoring any write-ahead log next to it. The file must not be in
  // use.
  bool is_read_only_backup = false;
};

// Stores the log in one SQLite database (WAL, synchronous=FULL). Acknowledged appends survive a crash or
// power loss. Only one process can open the file. Each entry has a checksum, verified on every read. Blocks;
// use from one thread at a time.
//
// On a full disk an append fails without changing anything, and appends work again once there is free space.
// After any other failed write or fsync the disk contents are unknown, so every call fails with that error
// until the file is reopened.
class SqliteLogFile {
 public:
  // Opens the log. A missing file is created readable only by its owner; its directory must exist. An
  // existing file is fully checked, with SQLite's integrity check and for missing entries.
  [[nodiscard]] static Result<std::unique_ptr<SqliteLogFile>> open(const std::string& path,
                                                                   const SqliteOptions& options = {});
  ~SqliteLogFile();
  SqliteLogFile(const SqliteLogFile&) = delete;
  SqliteLogFile& operator=(const SqliteLogFile&) = delete;

  // These functions are the blocking equivalents of those in LogStore.
  AppendResult append(const LogHead& after, const std::vector<LogEntry>& entries);
  [[nodiscard]] Result<std::vector<LogEntry>> read(std::uint64_t after, std::size_t max_entries);
  [[nodiscard]] Result<LogHead> head() const;
  [[nodiscard]] Result<void> compact(const LogSnapshot& base);
  [[nodiscard]] Result<std::optional<LogSnapshot>> load_snapshot();
  [[nodiscard]] Result<LogHead> restore(const std::optional<LogSnapshot>& base, std::uint64_t epoch);
  // Increments the leader epoch and returns it. This is all that acquiring the leader lease takes here,
  // because no other process can have the file open.
  [[nodiscard]] Result<std::uint64_t> increment_epoch();

  // Returns true if this file has replaced another log, as after a restore from backup. New entries would
  // reuse the old log's sequence numbers, so the caller must start a new log generation (era) and call
  // on_new_era(). See sqlite_replaced.h.
  bool has_replaced_another_log() const { return has_replaced_another_log_; }
  void on_new_era();
  // Starts an online copy to `path`. This object must outlive the copy operation.
  [[nodiscard]] Result<std::unique_ptr<SqliteOnlineBackup>> begin_online_backup(const std::string& path);

 private:
  class Statement;
  class Transaction;
  struct Close {
    void operator()(sqlite3* database) const;
  };

  SqliteLogFile(std::string path, SqliteOptions options)
      : path_(std::move(path)), options_(std::move(options)) {}
  Result<void> open_database();
  Result<void> configure_pragmas();
  Result<void> verify_or_create_schema();
  Result<void> load_head();
  Result<void> execute_sql(std::string_view sql);
  Result<std::string> query_single_value(std::string_view sql);
  Result<void> store_head(const LogHead& head);
  Result<void> store_snapshot(const LogSnapshot& base);
  // Checkpoints the write-ahead log into the database file. Returns false if it was not fully checkpointed.
  bool checkpoint();
  // Converts SQLite's last error into a Failure. Marks the file as unusable if the error is fatal.
  Failure record_sqlite_error(std::string_view doing);
  Result<void> check_usable() const;

  const std::string path_;
  const SqliteOptions options_;
  int wal_pages_ = 0;  // size of the write-ahead log at the last commit
  std::unique_ptr<sqlite3, Close> database_;
  LogHead head_;
  bool has_replaced_another_log_ = false;
  bool is_full_ = false;     // the last failure was caused by a full disk
  std::string fatal_error_;  // the fatal error that made the file unusable; otherwise empty
};

}  // namespace meridian::control
