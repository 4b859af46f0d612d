#include "control-plane/store/sqlite_log_file.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "control-plane/store/sqlite_replaced.h"
#include "lib/base/hash.h"

namespace meridian::control {
namespace {

// "MERL" in the file header, so that no other database is mistaken for a log.
constexpr std::int64_t kApplicationId = 0x4D45524C;
constexpr std::int64_t kFileFormat = 1;

constexpr std::string_view kTables =
    "CREATE TABLE log (seq INTEGER PRIMARY KEY, line BLOB NOT NULL, sum INTEGER NOT NULL);"
    "CREATE TABLE base (id INTEGER PRIMARY KEY CHECK (id = 1), seq INTEGER NOT NULL, state BLOB NOT NULL,"
    " sum INTEGER NOT NULL);"
    "CREATE TABLE head (id INTEGER PRIMARY KEY CHECK (id = 1), seq INTEGER NOT NULL, epoch INTEGER NOT NULL,"
    " first INTEGER NOT NULL);"
    "INSERT INTO head VALUES (1, 0, 0, 1);";

// Returns true if the last failed write to the database or its write-ahead log had errno EDQUOT. SQLite
// recognizes a full disk, but reports an exhausted quota as an I/O error.
bool is_disk_quota_exceeded(sqlite3* database) {
  bool is_one = false;
  for (const int which : {SQLITE_FCNTL_FILE_POINTER, SQLITE_FCNTL_JOURNAL_POINTER}) {
    sqlite3_file* file = nullptr;
    int error = 0;
    if (sqlite3_file_control(database, "main", which, &file) != SQLITE_OK || file == nullptr ||
        file->pMethods == nullptr ||
        file->pMethods->xFileControl(file, SQLITE_FCNTL_LAST_ERRNO, &error) != SQLITE_OK)
      return false;
    if (error != 0 && error != EDQUOT) return false;
    is_one = is_one || error == EDQUOT;
  }
  return is_one;
}

std::int64_t checksum(std::string_view bytes) { return static_cast<std::int64_t>(hash_bytes(bytes)); }

}  // namespace

// A prepared statement. Bind parameters are numbered from 1, result columns from 0.
class SqliteLogFile::Statement {
 public:
  Statement(sqlite3* database, std::string_view sql) {
    sqlite3_prepare_v2(database, sql.data(), static_cast<int>(sql.size()), &statement_, nullptr);
  }
  ~Statement() { sqlite3_finalize(statement_); }
  Statement(const Statement&) = delete;
  Statement& operator=(const Statement&) = delete;

  Statement& bind(int at, std::uint64_t number) {
    if (statement_ != nullptr) sqlite3_bind_int64(statement_, at, static_cast<sqlite3_int64>(number));
    return *this;
  }
  Statement& bind(int at, std::string_view bytes) {
    if (statement_ != nullptr)
      sqlite3_bind_blob64(statement_, at, bytes.data(), bytes.size(), SQLITE_TRANSIENT);
    return *this;
  }
  int step() { return statement_ == nullptr ? SQLITE_ERROR : sqlite3_step(statement_); }
  void reset() {
    if (statement_ != nullptr) sqlite3_reset(statement_);
  }
  std::uint64_t number(int at) const {
    return static_cast<std::uint64_t>(sqlite3_column_int64(statement_, at));
  }
  std::string_view bytes(int at) const {
    const void* const data = sqlite3_column_blob(statement_, at);
    return {static_cast<const char*>(data), static_cast<std::size_t>(sqlite3_column_bytes(statement_, at))};
  }

 private:
  sqlite3_stmt* statement_ = nullptr;
};

// A transaction guard that rolls back on destruction unless it was committed.
class SqliteLogFile::Transaction {
 public:
  explicit Transaction(SqliteLogFile& file) : file_(file) {}
  ~Transaction() {
    if (sqlite3_get_autocommit(file_.database_.get()) == 0)
      sqlite3_exec(file_.database_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
  }
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  Result<void> begin() { return file_.execute_sql("BEGIN IMMEDIATE"); }
  Result<void> commit() {
    if (auto committed = file_.execute_sql("COMMIT"); !committed) return committed;
    if (file_.wal_pages_ >= file_.options_.checkpoint_pages) file_.checkpoint();
    return {};
  }

 private:
  SqliteLogFile& file_;
};

void SqliteLogFile::Close::operator()(sqlite3* database) const { sqlite3_close(database); }

SqliteLogFile::~SqliteLogFile() = default;

Result<std::unique_ptr<SqliteLogFile>> SqliteLogFile::open(const std::string& path,
                                                           const SqliteOptions& options) {
  std::unique_ptr<SqliteLogFile> file(new SqliteLogFile(path, options));
  if (const auto opened = file->open_database(); !opened) return Failure(opened.error());
  for (const auto step : {&SqliteLogFile::configure_pragmas, &SqliteLogFile::verify_or_create_schema,
                          &SqliteLogFile::load_head}) {
    if (options.is_read_only_backup && step == &SqliteLogFile::configure_pragmas) continue;
    if (const auto done = (*file.*step)(); !done) return Failure(done.error());
  }
  return file;
}

Result<void> SqliteLogFile::open_database() {
  const int access = options_.is_read_only_backup ? O_RDONLY : O_RDWR | (options_.may_create ? O_CREAT : 0);
  // Create the file first, because SQLite would make it world-readable.
  const int fd = ::open(path_.c_str(), access | O_CLOEXEC, 0600);
  if (fd < 0)
    return fail(ErrorCode::kIo, ErrorSource::kOperator, "cannot open " + path_ + ": " + std::strerror(errno));
  ::close(fd);
  if (!options_.is_read_only_backup) {
    const Result<bool> replaced = detect_replaced_log(path_);
    if (!replaced) return Failure(replaced.error());
    has_replaced_another_log_ = *replaced;
  }
  sqlite3* database = nullptr;
  const int opened = sqlite3_open_v2(
      (options_.is_read_only_backup ? immutable_sqlite_uri(path_) : path_).c_str(), &database,
      SQLITE_OPEN_NOMUTEX |
          (options_.is_read_only_backup ? SQLITE_OPEN_READONLY | SQLITE_OPEN_URI : SQLITE_OPEN_READWRITE),
      options_.vfs.empty() ? nullptr : options_.vfs.c_str());
  database_.reset(database);
  if (opened != SQLITE_OK) return record_sqlite_error("opening");
  sqlite3_extended_result_codes(database_.get(), 1);
  if (!options_.is_read_only_backup && sqlite3_db_readonly(database_.get(), "main") != 0)
    return fail(ErrorCode::kIo, ErrorSource::kOperator, path_ + ": the file is read-only");
  return {};
}

Result<void> SqliteLogFile::configure_pragmas() {
  for (const std::string_view sql :
       {"PRAGMA locking_mode=EXCLUSIVE", "PRAGMA cell_size_check=ON", "PRAGMA trusted_schema=OFF"}) {
    if (auto done = execute_sql(sql); !done) return done;
  }
  const Result<std::string> mode = query_single_value("PRAGMA journal_mode=WAL");
  if (!mode) return Failure(mode.error());
  if (*mode != "wal")
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                path_ + ": this file system does not support SQLite's write-ahead log; use a local one");
  // Install a WAL hook to disable SQLite's automatic checkpoints, because SQLite does not report their
  // errors. Transaction::commit() runs the checkpoints instead.
  sqlite3_wal_hook(
      database_.get(),
      [](void* self, sqlite3*, const char*, int pages) {
        static_cast<SqliteLogFile*>(self)->wal_pages_ = pages;
        return SQLITE_OK;
      },
      this);
  return execute_sql("PRAGMA synchronous=FULL");
}

bool SqliteLogFile::checkpoint() {
  int pages = 0;
  int moved = 0;
  const int done =
      sqlite3_wal_checkpoint_v2(database_.get(), nullptr, SQLITE_CHECKPOINT_PASSIVE, &pages, &moved);
  // Record a failed checkpoint; committed data stays safe in the write-ahead log. After a full disk, the next
  // commit retries the checkpoint. An I/O error makes the file unusable.
  if (done != SQLITE_OK) (void)record_sqlite_error("a checkpoint");
  return done == SQLITE_OK && pages == moved;
}

Result<void> SqliteLogFile::verify_or_create_schema() {
  const Result<std::string> identity = query_single_value("PRAGMA application_id");
  const Result<std::string> format = identity ? query_single_value("PRAGMA user_version") : identity;
  const Result<std::string> tables =
      format ? query_single_value("SELECT count(*) FROM sqlite_schema") : format;
  if (!tables) return Failure(tables.error());
  if (*identity == "0" && *tables == "0" && !options_.is_read_only_backup) {
    Transaction transaction(*this);
    if (auto begun = transaction.begin(); !begun) return begun;
    const std::string sql = std::string(kTables) + "PRAGMA application_id=" + std::to_string(kApplicationId) +
                            ";PRAGMA user_version=" + std::to_string(kFileFormat);
    if (auto made = execute_sql(sql); !made) return made;
    return transaction.commit();
  }
  if (*identity != std::to_string(kApplicationId))
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                path_ + ": the file is not the log of a control plane");
  if (*format != std::to_string(kFileFormat))
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                path_ + ": this version of meridian-control does not know the log format " + *format +
                    "; use a newer one");
  const Result<std::string> check = query_single_value("PRAGMA integrity_check(1)");
  if (!check) return Failure(check.error());
  if (*check != "ok")
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, path_ + ": the file is damaged: " + *check);
  return {};
}

Result<void> SqliteLogFile::load_head() {
  Statement found(database_.get(), "SELECT seq, epoch, first FROM head WHERE id = 1");
  if (found.step() != SQLITE_ROW) return record_sqlite_error("reading the end of the log");
  head_ = {found.number(0), found.number(1), found.number(2)};
  Statement held(database_.get(), "SELECT count(*), coalesce(min(seq), 0), coalesce(max(seq), 0) FROM log");
  if (held.step() != SQLITE_ROW) return record_sqlite_error("counting entries");
  const std::uint64_t count = held.number(0);
  const bool is_whole = count == head_.seq + 1 - head_.first &&
                        (count == 0 || (held.number(1) == head_.first && held.number(2) == head_.seq));
  if (!is_whole)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                path_ + ": the file is damaged: entries are missing");
  if (head_.first == 1) return {};
  const Result<std::optional<LogSnapshot>> base = load_snapshot();
  if (!base) return Failure(base.error());
  if (!*base || (*base)->seq + 1 != head_.first)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                path_ + ": the file is damaged: its base is missing");
  return {};
}

Failure SqliteLogFile::record_sqlite_error(std::string_view doing) {
  const int extended = sqlite3_extended_errcode(database_.get());
  const int code = extended & 0xFF;
  const bool is_over_quota = extended == SQLITE_IOERR_WRITE && is_disk_quota_exceeded(database_.get());
  is_full_ = code == SQLITE_FULL || is_over_quota;
  std::string sentence = path_ + ": " + std::string(doing) + " failed: ";
  if (code == SQLITE_BUSY || code == SQLITE_LOCKED) {
    sentence += "another process has the file open";
  } else if (is_over_quota) {
    sentence += std::strerror(EDQUOT);
  } else {
    sentence += sqlite3_errmsg(database_.get());
  }
  if (const int error = sqlite3_system_errno(database_.get()); error != 0 && code != SQLITE_BUSY)
    sentence.append(" (").append(std::strerror(error)).append(")");
  // These errors are fatal: after a failed fsync, a later successful fsync does not prove that the earlier
  // pages reached the disk.
  if ((code == SQLITE_IOERR && !is_over_quota) || code == SQLITE_CORRUPT || code == SQLITE_NOTADB)
    fatal_error_ = sentence;
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, std::move(sentence));
}

Result<void> SqliteLogFile::check_usable() const {
  if (fatal_error_.empty()) return {};
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator,
              options_.is_read_only_backup
                  ? fatal_error_
                  : fatal_error_ + "; the log stays closed until the program starts again");
}

Result<void> SqliteLogFile::execute_sql(std::string_view sql) {
  if (sqlite3_exec(database_.get(), std::string(sql).c_str(), nullptr, nullptr, nullptr) == SQLITE_OK)
    return {};
  return record_sqlite_error(sql.substr(0, sql.find_first_of(" ;=")));
}

Result<std::string> SqliteLogFile::query_single_value(std::string_view sql) {
  Statement statement(database_.get(), sql);
  if (statement.step() != SQLITE_ROW) return record_sqlite_error(sql);
  return std::string(statement.bytes(0));
}

Result<void> SqliteLogFile::store_head(const LogHead& head) {
  Statement update(database_.get(), "UPDATE head SET seq = ?, epoch = ?, first = ? WHERE id = 1");
  update.bind(1, head.seq).bind(2, head.epoch).bind(3, head.first);
  if (update.step() != SQLITE_DONE) return record_sqlite_error("writing the end of the log");
  return {};
}

AppendResult SqliteLogFile::append(const LogHead& after, const std::vector<LogEntry>& entries) {
  if (const auto ok = check_usable(); !ok) return {AppendStatus::kUnavailable, {}, ok.error().context};
  const auto unavailable = [this](const Error& error) {
    return AppendResult{is_full_ ? AppendStatus::kFull : AppendStatus::kUnavailable, {}, error.context};
  };
  if (after.epoch != head_.epoch) return {AppendStatus::kFenced, head_, ""};
  if (after.seq != head_.seq) return {AppendStatus::kConflict, head_, ""};
  Transaction transaction(*this);
  if (const auto begun = transaction.begin(); !begun) return unavailable(begun.error());
  Statement insert(database_.get(), "INSERT INTO log VALUES (?, ?, ?)");
  for (const LogEntry& entry : entries) {
    const std::string line = serialize(entry);
    insert.bind(1, entry.seq).bind(2, line).bind(3, static_cast<std::uint64_t>(checksum(line)));
    if (insert.step() != SQLITE_DONE) return unavailable(record_sqlite_error("appending").error());
    insert.reset();
  }
  const LogHead grown{head_.seq + entries.size(), head_.epoch, head_.first};
  if (const auto stored = store_head(grown); !stored) return unavailable(stored.error());
  if (const auto committed = transaction.commit(); !committed) return unavailable(committed.error());
  head_ = grown;
  return {AppendStatus::kAppended, head_, ""};
}

Result<std::vector<LogEntry>> SqliteLogFile::read(std::uint64_t after, std::size_t max_entries) {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  if (after >= head_.seq) return std::vector<LogEntry>();
  if (after + 1 < head_.first)
    return fail(ErrorCode::kNotFound, ErrorSource::kClient,
                "entries up to " + std::to_string(head_.first - 1) + " have been compacted");
  Statement select(database_.get(), "SELECT line, sum, seq FROM log WHERE seq > ? ORDER BY seq LIMIT ?");
  select.bind(1, after).bind(2, max_entries);
  std::vector<LogEntry> entries;
  std::size_t bytes = 0;
  while (bytes < LogStore::kMaxAppendBytes) {
    const int stepped = select.step();
    if (stepped == SQLITE_DONE) break;
    if (stepped != SQLITE_ROW) return record_sqlite_error("reading");
    const std::string_view line = select.bytes(0);
    Result<LogEntry> entry = parse_log_entry(line);
    const bool is_right = checksum(line) == static_cast<std::int64_t>(select.number(1)) && entry &&
                          entry->seq == select.number(2);
    if (!is_right) {
      fatal_error_ = path_ + ": the file is damaged: the checksum of entry " +
                     std::to_string(select.number(2)) + " is wrong";
      return Failure(check_usable().error());
    }
    bytes += line.size();
    entries.push_back(*std::move(entry));
  }
  return entries;
}

Result<LogHead> SqliteLogFile::head() const {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  return head_;
}

Result<void> SqliteLogFile::store_snapshot(const LogSnapshot& base) {
  Statement replace(database_.get(), "INSERT OR REPLACE INTO base VALUES (1, ?, ?, ?)");
  replace.bind(1, base.seq).bind(2, base.state).bind(3, static_cast<std::uint64_t>(checksum(base.state)));
  if (replace.step() != SQLITE_DONE) return record_sqlite_error("storing a base");
  return {};
}

Result<LogHead> SqliteLogFile::restore(const std::optional<LogSnapshot>& base, std::uint64_t epoch) {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  if (head_ != LogHead())
    return fail(ErrorCode::kRefused, ErrorSource::kOperator, path_ + ": the log is not empty");
  Transaction transaction(*this);
  if (const auto begun = transaction.begin(); !begun) return Failure(begun.error());
  const LogHead head = base ? LogHead{base->seq, epoch, base->seq + 1} : LogHead{0, epoch, 1};
  if (base) {
    if (const auto stored = store_snapshot(*base); !stored) return Failure(stored.error());
  }
  if (const auto stored = store_head(head); !stored) return Failure(stored.error());
  if (const auto committed = transaction.commit(); !committed) return Failure(committed.error());
  head_ = head;
  return head;
}

Result<void> SqliteLogFile::compact(const LogSnapshot& base) {
  if (auto ok = check_usable(); !ok) return ok;
  if (base.seq < head_.first || base.seq > head_.seq) return {};
  Transaction transaction(*this);
  if (auto begun = transaction.begin(); !begun) return begun;
  if (auto stored = store_snapshot(base); !stored) return stored;
  Statement drop(database_.get(), "DELETE FROM log WHERE seq <= ?");
  if (drop.bind(1, base.seq).step() != SQLITE_DONE) return record_sqlite_error("dropping entries");
  const LogHead shorter{head_.seq, head_.epoch, base.seq + 1};
  if (auto stored = store_head(shorter); !stored) return stored;
  if (auto committed = transaction.commit(); !committed) return committed;
  head_ = shorter;
  return {};
}

Result<std::optional<LogSnapshot>> SqliteLogFile::load_snapshot() {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  Statement select(database_.get(), "SELECT seq, state, sum FROM base WHERE id = 1");
  const int stepped = select.step();
  if (stepped == SQLITE_DONE) return std::optional<LogSnapshot>();
  if (stepped != SQLITE_ROW) return record_sqlite_error("reading the base");
  LogSnapshot base{select.number(0), std::string(select.bytes(1))};
  if (checksum(base.state) != static_cast<std::int64_t>(select.number(2))) {
    fatal_error_ = path_ + ": the file is damaged: the checksum of its base is wrong";
    return Failure(check_usable().error());
  }
  return std::optional<LogSnapshot>(std::move(base));
}

Result<std::uint64_t> SqliteLogFile::increment_epoch() {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  const LogHead next{head_.seq, head_.epoch + 1, head_.first};
  if (const auto stored = store_head(next); !stored) return Failure(stored.error());
  head_ = next;
  if (!has_replaced_another_log_ && checkpoint()) write_leader_epoch_marker_file(path_, head_.epoch);
  return head_.epoch;
}

void SqliteLogFile::on_new_era() {
  has_replaced_another_log_ = false;
  clear_replacement_marker(path_);
}

Result<std::unique_ptr<SqliteOnlineBackup>> SqliteLogFile::begin_online_backup(const std::string& path) {
  if (const auto ok = check_usable(); !ok) return Failure(ok.error());
  return SqliteOnlineBackup::begin(database_.get(), path);
}

}  // namespace meridian::control
