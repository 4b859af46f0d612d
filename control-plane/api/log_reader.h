#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control-plane/api/api_call.h"
#include "control-plane/api/log_read_queue.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// An entry without its secrets, as one line without its end.
std::string serialize_redacted(const LogEntry& entry);

// Which entries a client wants to see.
struct LogFilter {
  std::string kind = {};    // one, or several with commas between them; empty: of every kind
  std::string author = {};  // empty: by anybody
  ApiToken caller = {};     // a site-scoped token sees only the purges that it could have made
  bool matches(const LogEntry& entry) const;
};

// A page of the log: {"entries": [...], "next": SEQ, "more": BOOL}. The following page begins after `next`.
struct LogPage {
  std::string text;
  std::uint64_t next = 0;
  bool has_more = false;
};
inline constexpr std::uint64_t kMaxPage = 1000;
// Reads a page; without `after` it begins at the first entry that has not been compacted. When `is_wanted`
// says no in between, reading ends without a call of `done`.
void read_log_page(LogReadQueue& reads, std::optional<std::uint64_t> after, std::uint64_t limit,
                   LogFilter filter, std::function<bool()> is_wanted,
                   std::function<void(Result<LogPage>)> done);

// Sends entries as lines until the client leaves: first the stored ones, as fast as the client reads them,
// and then each new one. Owned by the call's handlers; ends with the call, or when `may_follow` says no.
class LogFollower final : private LogObserver, public std::enable_shared_from_this<LogFollower> {
 public:
  static void start(EventLoop& loop, LogReadQueue& reads, ClusterLog& log, std::shared_ptr<ApiCall> call,
                    std::uint64_t after, LogFilter filter, StreamAuthCheck may_follow);
  LogFollower(EventLoop& loop, LogReadQueue& reads, ClusterLog& log, std::shared_ptr<ApiCall> call,
              std::uint64_t after, LogFilter filter, StreamAuthCheck may_follow);
  ~LogFollower();

 private:
  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;
  void read_next_batch();
  void on_read(const Result<std::vector<LogEntry>>& entries);

  LogReadQueue& reads_;
  ClusterLog& log_;
  const std::shared_ptr<ApiCall> call_;
  std::uint64_t after_;
  const LogFilter filter_;
  const StreamAuthCheck may_follow_;
  bool reading_ = false;
  bool is_finished_ = false;
  Timer retry_;
};

}  // namespace meridian::control
