#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/api/api_request.h"
#include "control-plane/api/edge_streams.h"
#include "control-plane/api/fleet_regions.h"
#include "control-plane/api/routes.h"
#include "control-plane/cluster/cluster_authority.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "lib/net/address_rules.h"

namespace meridian::control {

// The routes about edges: operators declare, change and remove edges, and edges join, renew their
// certificates and report. On the log's loop; owns neither the log nor the authority.
class EdgeRoutes final : public RouteHandler, private LogObserver {
 public:
  struct Limits {
    std::int64_t certificate_ms = 0;
    std::int64_t token_ms = 0;
    // The addresses that edges may declare for other edges; nullptr: any.
    std::shared_ptr<const AddressRules> peers = nullptr;
    // Called with sentences for the operator.
    std::function<void(const std::string&)> say = nullptr;
    BlockingThread* thread = nullptr;  // see FleetRegions
    // The questions to send in the answer to an edge's report; "": none. See lib/live/question.h.
    std::function<std::string(const std::string& edge)> questions = nullptr;
  };
  struct Counts {
    std::uint64_t joins = 0;
    std::uint64_t joins_refused = 0;
    std::uint64_t renewals = 0;
  };
  // `authority`: nullptr: edges cannot join, because this node has no TLS or no cluster key.
  EdgeRoutes(EventLoop& loop, ClusterLog& log, const EdgeStreams& streams, EdgeReports& reports,
             ClusterAuthority* authority, const Limits& limits);
  ~EdgeRoutes();
  EdgeRoutes(const EdgeRoutes&) = delete;
  EdgeRoutes& operator=(const EdgeRoutes&) = delete;

  void handle(RouteId route, const ApiRequest& request) override;
  const Counts& counts() const { return counts_; }

 private:
  void on_entries(const std::shared_ptr<const State>& state, std::span<const Entry>) override;
  void on_reset(const std::shared_ptr<const State>& state) override;

  // The entry to append, or the refusal to answer instead.
  struct Change {
    std::string kind, payload;
    std::optional<ApiAnswer> refusal = {};
  };
  using Make = std::function<Change(const State&)>;
  using Done = std::function<void(const Receipt&)>;
  // Appends the entry that `make` makes from the state. When another change came first, makes it again, at
  // most `tries` times.
  void change(const ApiRequest& request, Make make, Done done, int tries = 8);
  // The same for one existing edge, which must have the version that the caller named.
  void change_edge(const ApiRequest& request, std::function<Change(const EdgeRecord&)> make, Done done);
  void answer_edge(const ApiRequest& request, int status = 200);

  void list(const ApiRequest& request);
  void show(const ApiRequest& request);
  void add(const ApiRequest& request);
  void declare(const ApiRequest& request, EdgeRecord edge);
  void modify(const ApiRequest& request);
  void remove(const ApiRequest& request);
  void revoke(const ApiRequest& request);
  void make_join_token(const ApiRequest& request);
  void join(const ApiRequest& request);
  void renew(const ApiRequest& request);
  void report(const ApiRequest& request);
  void take_report(const ApiRequest& request, wire::Report report, bool refreshed);
  void keep_dead_letters(const ApiRequest& request, const std::vector<wire::WidenedPurge>& widened);
  void dead_letters(const ApiRequest& request);
  void authorities(const ApiRequest& request);
  void rotate(const ApiRequest& request);
  // Why edges cannot join on this node; nothing when they can.
  std::optional<ApiAnswer> why_no_joining() const;
  // Why other edges must not connect to an address; nothing when they may.
  std::optional<ApiAnswer> refusal_of_peer(const std::string& edge, const std::string& peer) const;
  void write_edge(const EdgeRecord& edge, wire::JsonWriter& to, bool with_report = true) const;
  std::string token_text(const std::string& edge, const std::string& secret) const;

  EventLoop& loop_;
  ClusterLog& log_;
  const EdgeStreams& streams_;
  EdgeReports& reports_;
  ClusterAuthority* const authority_;
  const Limits limits_;
  FleetRegions regions_;
  std::uint64_t era_ = 0;  // of the entries in the reports
  Counts counts_;
};

// The version of an edge as an entity tag: "\"12\"".
std::string edge_tag(const EdgeRecord& edge);

}  // namespace meridian::control
