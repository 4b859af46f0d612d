#include <algorithm>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>

#include "control-plane/cli/commands.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/store/etcd_store.h"
#include "control-plane/store/moved_log.h"
#include "control-plane/store/sqlite_store.h"

// Copies a log between stores: the base snapshot, the entries and the epoch, which fences off earlier
// leaders.
namespace meridian::cli {
namespace {

using control::AppendResult;
using control::AppendStatus;
using control::LogEntry;
using control::LogHead;
using control::LogSnapshot;
using control::LogStore;
using control::ReadConsistency;

// Copies between two stores with sequential requests on one event loop.
class StoreMigrator {
 public:
  // `ca_file` holds the CAs to trust for https; if empty, the system's CAs are used.
  StoreMigrator(std::unique_ptr<EventLoop> loop, std::string ca_file)
      : loop_(std::move(loop)), resolver_(Resolver::create(*loop_, {})), ca_file_(std::move(ca_file)) {}

  // Opens the log store named by `place` ("sqlite:..." or "etcd:..."). `may_create` is false for the source
  // store, which must exist.
  Result<std::unique_ptr<LogStore>> open(const std::string& place, bool may_create) {
    if (place.starts_with("sqlite:")) return open_sqlite(place.substr(7), may_create);
    if (place.starts_with("etcd:")) return open_etcd(place.substr(5));
    return make_user_error(
        "'" + place +
        "' does not name a store; allowed: sqlite:FILE, or etcd:http://host:2379,...[/prefix/]");
  }

  // Returns the head of the source.
  Result<LogHead> move(LogStore& from, LogStore& to) {
    const auto head =
        wait<Result<LogHead>>([&](auto done) { from.read_log_head(ReadConsistency::kLatest, done); });
    if (!head) return Failure(head.error());
    if (*head == LogHead()) return make_user_error("no log found in " + from.description());
    // Report a non-empty target here as a user error, because a retry would not help.
    const auto there =
        wait<Result<LogHead>>([&](auto done) { to.read_log_head(ReadConsistency::kLatest, done); });
    if (!there) return Failure(there.error());
    if (*there != LogHead())
      return make_user_error(to.description() + " is not empty; name a new store with --to");
    auto base = wait<Result<std::optional<LogSnapshot>>>(
        [&](auto done) { from.load_snapshot(ReadConsistency::kLatest, done); });
    if (!base) return Failure(base.error());
    auto at = wait<Result<LogHead>>([&](auto done) { to.initialize_for_import(*base, head->epoch, done); });
    if (!at) return Failure(at.error());
    while (at->seq < head->seq) {
      const auto copied = copy_next_batch(from, to, *at);
      if (!copied) return Failure(copied.error());
      *at = *copied;
    }
    return *head;
  }

 private:
  Result<std::unique_ptr<LogStore>> open_sqlite(const std::string& path, bool may_create) {
    control::SqliteOptions options;
    options.may_create = may_create;
    auto file = control::SqliteLogFile::open(path, options);
    if (!file) return Failure(file.error());
    return std::unique_ptr<LogStore>(std::make_unique<control::SqliteStore>(*loop_, *std::move(file), path));
  }
  // Opens an etcd store from text such as "http://a:2379,http://b:2379/prefix/".
  Result<std::unique_ptr<LogStore>> open_etcd(std::string_view text) {
    control::EtcdOptions options;
    while (!text.empty()) {
      std::string_view url = text.substr(0, text.find(','));
      text.remove_prefix(std::min(url.size() + 1, text.size()));
      const std::size_t slash = url.find('/', std::min(url.find("//") + 2, url.size()));
      if (slash != std::string_view::npos && slash + 1 < url.size()) {
        if (!text.empty())
          return make_user_error(
              "write the prefix after the last server: etcd:http://a:2379,http://b:2379/prefix/");
        options.prefix = url.substr(slash);
        url = url.substr(0, slash);
      }
      auto tls = tls_context_for_url(url);
      if (!tls) return Failure(tls.error());
      Result<http::ServerEndpoint> server = http::parse_server_url(url, *std::move(tls));
      if (!server) return Failure(server.error());
      options.endpoints.push_back(*std::move(server));
    }
    if (options.endpoints.empty())
      return make_user_error("no server after 'etcd:'; allowed: etcd:http://host:2379,...[/prefix/]");
    return std::unique_ptr<LogStore>(std::make_unique<control::EtcdStore>(*loop_, *resolver_, options));
  }

  // Returns the TLS context for `url`, or nullptr for plain http.
  Result<std::shared_ptr<TlsClientContext>> tls_context_for_url(std::string_view url) const {
    if (!url.starts_with("https://")) return std::shared_ptr<TlsClientContext>();
    TlsClientOptions options;
    options.ca_file = ca_file_;
    return TlsClientContext::create(options);
  }

  Result<LogHead> copy_next_batch(LogStore& from, LogStore& to, const LogHead& at) {
    auto entries = wait<Result<std::vector<LogEntry>>>([&](auto done) {
      from.read_entries_after(at.seq, LogStore::kMaxAppend, ReadConsistency::kLatest, done);
    });
    if (!entries) return Failure(entries.error());
    // Truncate the batch to stay within the store's size limit per append.
    std::size_t bytes = 0;
    std::size_t count = 0;
    while (count < entries->size() && (count == 0 || bytes < LogStore::kMaxAppendBytes / 2))
      bytes += (*entries)[count++].payload.size() + 512;
    entries->resize(count);
    if (entries->empty())
      return make_user_error("entry " + std::to_string(at.seq + 1) +
                             " is missing from the log; restore it from a backup");
    const auto appended = wait<AppendResult>([&](auto done) { to.append(at, *entries, done); });
    if (appended.status == AppendStatus::kAppended) return appended.head;
    if (appended.status == AppendStatus::kUnavailable || appended.status == AppendStatus::kFull)
      return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, appended.why);
    return make_user_error(
        "another program writes to the new store; stop it, and start again with an empty store");
  }

  template <class T>
  T wait(const std::function<void(std::function<void(T)>)>& start_request) {
    std::optional<T> answer;
    start_request([&](T given) {
      answer.emplace(std::move(given));
      loop_->stop();
    });
    while (!answer) loop_->run();
    return *std::move(answer);
  }

  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  const std::string ca_file_;
};

}  // namespace

Result<void> migrate_store(const CliOptions& options) {
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  StoreMigrator mover(*std::move(loop), options.ca_file);
  auto from = mover.open(options.from, false);
  if (!from) return Failure(from.error());
  auto to = mover.open(options.to, true);
  if (!to) return Failure(to.error());
  const Result<LogHead> last = mover.move(**from, **to);
  if (!last) return Failure(last.error());
  std::printf("copied the log to %s, up to entry %llu\n", (*to)->description().c_str(),
              static_cast<unsigned long long>(last->seq));
  if (!options.from.starts_with("sqlite:") || !options.to.starts_with("etcd:")) return {};
  const auto marked = control::mark_log_as_moved(options.from.substr(7), *last, (*to)->description());
  if (!marked)
    std::fprintf(stderr, "meridian: warning: start no node on the old log: %s\n",
                 marked.error().context.c_str());
  return {};
}

}  // namespace meridian::cli
