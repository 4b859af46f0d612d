#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/store.h"
#include "control-plane/store/sqlite_copy.h"

struct sqlite3;

namespace meridian::control {

struct SqliteOptions {
  std::string vfs = {};         // name of an SQLite VFS; empty: the default one
  bool may_create = true;       // whether to create a missing file
  int checkpoint_pages = 1000;  // size of the write-ahead log from which on it is checkpointed
  // A copy that nobody uses. The file is read-only, and stays as it is, whatever lies beside it.
  bool is_copy = false;
};

// The log in one SQLite database (WAL, synchronous=FULL). Acknowledged appends survive a crash and a loss of
// power. Only one process can open the file. Each entry has a checksum, which is verified whenever the entry
// is read. Blocking; one thread at a time.
//
// On a full disk an append fails and changes nothing; appends work again when there is room. After any other
// failed write or fsync nobody knows what has reached the disk: from then on every call fails with the
// reason, until the file is opened again.
class SqliteLogFile {
 public:
  // Creates a missing file, which only its owner can read; its folder must exist. Checks an existing file
  // whole: with SQLite's own integrity check, and for missing entries.
  [[nodiscard]] static Result<std::unique_ptr<SqliteLogFile>> open(const std::string& path,
                                                                   const SqliteOptions& options = {});
  ~SqliteLogFile();
  SqliteLogFile(const SqliteLogFile&) = delete;
  SqliteLogFile& operator=(const SqliteLogFile&) = delete;

  // Like the functions of Store, but blocking.
  AppendResult append(const LogHead& after, const std::vector<LogEntry>& entries);
  [[nodiscard]] Result<std::vector<LogEntry>> read(std::uint64_t after, std::size_t most);
  [[nodiscard]] Result<LogHead> head() const;
  [[nodiscard]] Result<void> compact(const LogSnapshot& base);
  [[nodiscard]] Result<std::optional<LogSnapshot>> load_snapshot();
  [[nodiscard]] Result<LogHead> restore(const std::optional<LogSnapshot>& base, std::uint64_t epoch);
  // Begins the next epoch. No other process can have the file open, so the lease is always free.
  [[nodiscard]] Result<std::uint64_t> increment_epoch();

  // Whether this file has replaced another log, whose numbers its next entries would reuse
  // (sqlite_replaced.h). True until a new era has begun.
  bool is_replaced() const { return is_replaced_; }
  void on_new_era();
  // Begins a copy at `path`. This file has to outlive the copying.
  [[nodiscard]] Result<std::unique_ptr<SqliteCopy>> begin_copy(const std::string& path);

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
  // Moves the content of the write-ahead log into the file. Returns false if a part remains.
  bool checkpoint();
  // The last error of SQLite as a sentence. Notes an error after which the file cannot be used.
  Failure record_sqlite_error(std::string_view doing);
  Result<void> check_usable() const;

  const std::string path_;
  const SqliteOptions options_;
  int wal_pages_ = 0;  // of the write-ahead log, at the last commit
  std::unique_ptr<sqlite3, Close> database_;
  LogHead head_;
  bool is_replaced_ = false;
  bool is_full_ = false;     // the last failure was that of a full disk
  std::string fatal_error_;  // not empty: why the file can no longer be used
};

}  // namespace meridian::control
