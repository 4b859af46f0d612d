#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "control-plane/api/api_call.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/log/membership.h"
#include "lib/live/answer.h"
#include "lib/live/question.h"

namespace meridian::control {

// The edges that a question is for.
struct LiveScope {
  std::string edge;    // empty: any
  std::string region;  // the same
  bool has(const EdgeRecord& record) const {
    return record.has_joined() && (edge.empty() || edge == record.name) &&
           (region.empty() || region == record.region);
  }
};

// A client that asks about live requests: sends it the edges' answers, as lines. On the log's loop.
class LiveViewer {
 public:
  struct Wish {
    live::Question question;
    LiveScope scope;
    std::size_t most_shown = 0;            // keys of a top
    std::optional<std::int64_t> until_ms;  // by the loop's clock; nothing: until the client leaves
  };
  LiveViewer(std::shared_ptr<ApiCall> call, Wish wish, MayFollow may_follow, std::int64_t now_ms);

  const live::Question& question() const { return wish_.question; }
  const LiveScope& scope() const { return wish_.scope; }
  ApiCall& call() const { return *call_; }
  bool may_follow(const State& state) const { return may_follow_(state); }
  bool is_over(std::int64_t now_ms) const { return wish_.until_ms && *wish_.until_ms <= now_ms; }

  void take(const std::string& edge, live::Answer answer);
  // Sends the client the new answers, and the edges that do not answer. Call this every second.
  void tell(const Membership::Edges& edges, const EdgeReports& reports, std::int64_t now_ms);

 private:
  void send(const live::WeightedLine& line);
  void send_top(const std::string& edges);
  struct EdgesNow {
    std::string text;  // JSON
    bool has_silent = false;
  };
  EdgesNow look(const Membership::Edges& edges, const EdgeReports& reports, std::int64_t now_ms) const;

  const std::shared_ptr<ApiCall> call_;
  const Wish wish_;
  const MayFollow may_follow_;
  const std::int64_t began_ms_;
  std::set<std::string, std::less<>> heard_;  // edges that answer
  std::map<std::string, std::string> problems_;
  std::map<std::string, live::Answer> tops_;
  std::uint64_t unsent_ = 0;  // requests of lines that the client was too slow for
  std::string told_;          // of the edges
};

}  // namespace meridian::control
