#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>

#include "control-plane/cluster/config_versions.h"
#include "lib/base/private_file.h"
#include "lib/wire/region_drain.h"
#include "tests/processes/temporary_folder.h"
#include "tests/sim/restore_followers.h"

namespace meridian::sim {
namespace {

// One generated history of changes, restores, restarts and decisions. The oracle is two FleetViews, which
// only the operator's commands change: what the log should have, and what the followers should use.
class RestoreHistory final : private NodeWatcher {
 public:
  RestoreHistory(std::uint64_t seed, stats::MetricsRegistry& registry)
      : world_(seed, false), dice_(seed, "restore") {
    etcd_.append({}, {first_entry()});
    etcd_.be_calm();
    empty_ = etcd_.back_up();
    is_compacted_ = dice_.one_in(4);
    ControlNode::Tuning tuning;
    tuning.window = is_compacted_ ? 8 : 10'000;
    tuning.streams.kept_events = dice_.below(30) + 3;
    tuning.streams.heartbeat_ms = 500;
    for (int i = dice_.one_in(2) ? 1 : 3; i > 0; --i) {
      NodeWatcher& watcher = *this;
      nodes_.emplace_back(internet_, add_machine(), etcd_, registry, watcher, tuning).start();
      urls_.push_back("http://" + machines_.back().ip().ip() + ":" + std::to_string(kApiPort));
    }
    for (std::size_t i = 0; i < 4; ++i) start(followers_.emplace_back(internet_, add_machine(), i % 2 == 0));
    world_.set_watch([this] { check_followers(); });
  }
  ~RestoreHistory() {
    for (Follower& each : followers_) stop(each);
  }

  void run(std::map<std::string, int>& counts) {
    pass_seconds(2);
    change_config(false);
    for (std::uint64_t left = 1 + dice_.below(3); left > 0 && !testing::Test::HasFailure(); --left)
      ++counts[lose_entries_and_decide()];
  }

 private:
  struct Follower {
    Follower(Internet& internet, Machine& host, bool as_edge)
        : machine(host),
          is_edge(as_edge),
          network(internet, host),
          disk(Dice(host.world().seed(), host.name())) {
      CHECK(write_private_file(folder.path("token"), kAdminToken));
    }
    Machine& machine;
    const bool is_edge;
    SimNetwork network;
    SimDisk disk;
    test::TemporaryFolder folder{"/dev/shm"};
    FleetView view;
    std::unique_ptr<SteppedLoop> loop;
    std::unique_ptr<FollowingEdge> edge;
    std::unique_ptr<name_server::FleetEventStream> name_server;
  };

  void on_state(const std::string&, std::uint64_t, const control::ClusterState&) override {}
  void pass_seconds(std::int64_t seconds) { world_.run_until(world_.now_us() + seconds * 1'000'000); }
  const control::ClusterState& state() { return *nodes_[0].log()->state(); }

  Machine& add_machine() {
    const std::string number = std::to_string(machines_.size() + 1);
    internet_.add(machines_.emplace_back(world_, "machine-" + number, "r", "10.0.0." + number));
    return machines_.back();
  }

  void start(Follower& follower) {
    if (follower.loop) return;
    follower.machine.set_up(true);
    follower.loop = std::make_unique<SteppedLoop>(follower.machine, follower.network);
    if (follower.is_edge)
      follower.edge = std::make_unique<FollowingEdge>(**follower.loop, follower.disk, urls_, follower.view);
    else
      follower.name_server =
          follow_as_name_server(**follower.loop, follower.folder.path("."), urls_, follower.view);
  }

  void stop(Follower& follower) {
    internet_.forget(follower.machine);
    follower.machine.set_up(false);
    follower.edge.reset();
    follower.name_server.reset();
    follower.loop.reset();
    follower.disk.crash();
  }

  void check_followers() {
    if (!expected_ || testing::Test::HasFailure()) return;
    for (Follower& follower : followers_) {
      if (!follower.loop) continue;
      for (const auto& [key, value] : *expected_) {
        if (!follower.is_edge && key != "config" && !key.starts_with("drain")) continue;
        ASSERT_EQ(follower.view[key], value)
            << key << " at " << follower.machine.name() << " after" << story_;
      }
    }
  }

  void expect_from_now(const FleetView& view) {
    expected_ = view;
    check_followers();
  }

  void append(std::vector<control::LogCommand> commands) {
    std::size_t left = commands.size();
    for (control::LogCommand& command : commands) {
      command.author = "operator";
      nodes_[0].log()->append(command, [&left](const Result<control::AppendReceipt>& receipt) {
        EXPECT_TRUE(receipt) << receipt.error().context;
        --left;
      });
    }
    while (left > 0) world_.run_until(world_.now_us() + 20'000);
  }
  void append(const std::string& kind, const std::string& payload) { append({{kind, payload, "", ""}}); }
  void purge(std::size_t count) {
    append(std::vector<control::LogCommand>(
        count, {"purge", serialize(wire::Purge{wire::PurgeMode::kHard, {{wire::PurgeScope::kAll, "", ""}}}),
                "", ""}));
  }

  void change_config(bool halts) {
    const std::string text = "# " + std::to_string(dice_.next_u64());
    wire::ConfigLogEntry entry = control::make_config_entry(state().config_history(), text, "");
    entry.plan.stages.emplace_back();
    if (!logged_["canary"].empty()) entry.restores = 1, halts = false;
    std::vector<control::LogCommand> commands = control::make_config_commands({}, entry);
    const wire::RolloutLogEntry step{
        entry.version, halts ? wire::RolloutStep::kHalt : wire::RolloutStep::kFinish, 0, "", {}};
    if (entry.restores == 0) commands.push_back({"rollout", serialize(step), "", ""});
    append(commands);
    logged_["canary"] = "";
    logged_[halts ? "canary" : "config"] = text;
    story_ += halts ? " canary" : " config";
  }

  std::string toggle_drain() {
    const std::string region = dice_.one_in(2) ? "eu" : "us";
    std::string& value = logged_["drain " + region];
    value = value.empty() ? "yes" : "";
    append("region-drain", serialize(wire::RegionDrain{region, !value.empty(), std::nullopt}));
    story_ += (value.empty() ? " undrain-" : " drain-") + region;
    return "drain " + region;
  }

  void change_edge() {
    control::EdgeRecord edge;
    edge.name = dice_.one_in(2) ? "e1" : "e2";
    edge.region = "ap";
    edge.serials = {"ab"};
    edge.weight = 1 + dice_.below(3);
    const control::EdgeRecord* const known = state().membership().find_edge(edge.name);
    if (known != nullptr) edge.seq = known->seq;
    const bool removes = known != nullptr && dice_.one_in(2);
    append("edge", removes            ? make_edge_removed_payload(edge)
                   : known != nullptr ? make_edge_change_payload(edge)
                                      : make_edge_admitted_payload(edge, {"token", ""}));
    story_ +=
        " " + edge.name + "=" + (logged_["edge " + edge.name] = removes ? "" : std::to_string(edge.weight));
  }

  // The first edge and the first name server see every change. The others may stop at any point.
  void make_changes() {
    for (std::uint64_t left = dice_.below(6); left > 0; --left) {
      switch (dice_.below(5)) {
        case 0:
          change_config(dice_.one_in(3));
          break;
        case 1:
          toggle_drain();
          break;
        case 2:
          change_edge();
          break;
        case 3:
          purge(1 + dice_.below(5));
          break;
        default:
          stop(followers_[2 + dice_.below(2)]);
      }
    }
  }

  void restart_nodes(const Etcd::Contents* backup) {
    story_ += backup == nullptr ? " restart" : " RESTORE";
    for (ControlNode& node : nodes_) node.crash();
    if (backup != nullptr) etcd_.put_back(*backup);
    for (ControlNode& node : nodes_) node.start();
    pass_seconds(3);
  }

  void live_with_undecided_log(FleetView& in_fleet, const Etcd::Contents& backup,
                               const FleetView& in_backup) {
    for (std::uint64_t left = dice_.below(5); left > 0; --left) {
      const std::uint64_t event = dice_.below(6);
      if (event < 2) stop(followers_[event]), purge(dice_.below(10)), start(followers_[event]);
      if (event == 2) restart_nodes(nullptr);
      if (event == 3 && !is_compacted_) restart_nodes(&backup), logged_ = in_backup;
      if (event == 4) {
        expected_.reset();
        const std::string key = toggle_drain();
        in_fleet[key] = logged_[key];
      }
      purge(1);
      pass_seconds(4);
      expect_from_now(in_fleet);
      EXPECT_EQ(followers_[0].edge->acknowledged_chain(), state().edge_entries_running_checksum()) << story_;
    }
  }

  wire::Json call(const std::string& method, const std::string& body) {
    Literals resolver;
    http::HttpClient client(**followers_[0].loop, resolver,
                            {nodes_.back().machine().ip().ip(), kApiPort, nullptr});
    http::ClientRequest request;
    request.method = method;
    request.target = "/v1/recovery";
    request.body = body;
    http::append_field(request.fields, "Authorization", "Bearer " + std::string(kAdminToken));
    std::optional<wire::Json> answer;
    const auto running = client.send(std::move(request), [&](const Result<http::ClientResponse>& response) {
      EXPECT_EQ(response->status, 200) << response->body << story_;
      answer = *wire::Json::parse(response->body);
    });
    while (!answer) pass_seconds(1);
    return *answer;
  }

  // Returns false if there is nothing to decide.
  bool decide(const std::string& decision) {
    const std::vector<wire::Json> states = call("GET", "").find("states")->items();
    if (states.empty()) return false;
    story_ += " " + decision;
    call("POST", R"({"decision":")" + decision + R"(","id":)" + states[0].find("id")->to_text() + "}");
    pass_seconds(5);
    return true;
  }

  std::string lose_entries_and_decide() {
    expected_.reset();
    make_changes();
    const bool is_empty = dice_.one_in(8);
    const Etcd::Contents backup = is_empty ? empty_ : etcd_.back_up();
    const FleetView in_backup = is_empty ? kEmptyFleet : logged_;
    story_ += is_empty ? " NO-BACKUP" : " BACKUP";
    make_changes();
    // Only the configuration reveals a loss once the log was compacted beyond a follower's position.
    if (is_compacted_) change_config(false);
    pass_seconds(2);
    FleetView in_fleet = std::exchange(logged_, in_backup);
    expect_from_now(in_fleet);

    const bool grows_unseen = dice_.one_in(2);
    for (Follower& each : followers_) {
      for (std::size_t i = 0; grows_unseen && i < nodes_.size(); ++i)
        internet_.block(each.machine, nodes_[i].machine());
    }
    const std::uint64_t lost = etcd_.back_up().head.seq - backup.head.seq;
    restart_nodes(&backup);
    if (grows_unseen) purge(lost + 10), purge(10), restart_nodes(nullptr);
    internet_.unblock_all();
    pass_seconds(5);
    live_with_undecided_log(in_fleet, backup, in_backup);

    const std::string decision = is_empty || dice_.one_in(2) ? "keep" : "discard";
    if (decision == "discard") expected_.reset();
    const bool differs = in_fleet != logged_;
    EXPECT_EQ(decide(decision), differs) << story_;
    if (decision == "keep") logged_ = in_fleet;
    expect_from_now(logged_);

    // A follower that returns with a state on which nobody has decided needs another decision.
    expected_.reset();
    for (Follower& each : followers_) start(each);
    pass_seconds(4);
    const bool was_restored_once = story_.rfind("RESTORE") == story_.find("RESTORE", story_.rfind("BACKUP"));
    if (!differs || !was_restored_once) decide("discard");
    expect_from_now(logged_);
    expected_.reset();
    change_config(false);
    pass_seconds(1);
    expect_from_now(logged_);
    return differs ? decision : "alike";
  }

  static inline const FleetView kEmptyFleet = {{"config", ""},   {"canary", ""},  {"drain eu", ""},
                                               {"drain us", ""}, {"edge e1", ""}, {"edge e2", ""}};

  World world_;
  Dice dice_;
  Internet internet_{world_};
  Etcd etcd_{world_};
  Etcd::Contents empty_;
  bool is_compacted_ = false;
  std::deque<Machine> machines_;
  std::deque<ControlNode> nodes_;
  std::vector<std::string> urls_;
  std::deque<Follower> followers_;
  FleetView logged_ = kEmptyFleet;
  std::optional<FleetView> expected_;  // checked after every step of the simulation
  std::string story_;
};

TEST(Restore, FollowersKeepTheirStateUntilAnOperatorDecides) {
  const auto setting = [](const char* name, std::uint64_t fallback) -> std::uint64_t {
    const char* const text = std::getenv(name);
    return text == nullptr ? fallback : std::strtoull(text, nullptr, 10);
  };
  const std::uint64_t from = setting("MERIDIAN_RESTORE_FROM", 1);
  const std::uint64_t count =
      setting("MERIDIAN_RESTORE_HISTORIES", setting("MERIDIAN_SOAK", 0) == 0 ? 40 : 2000);
  const auto registry = stats::MetricsRegistry::create(stats::Program::kControl, "sim");
  std::map<std::string, int> counts;
  for (std::uint64_t seed = from; seed < from + count && !HasFailure(); ++seed) {
    SCOPED_TRACE("MERIDIAN_RESTORE_FROM=" + std::to_string(seed));
    RestoreHistory(seed, *registry).run(counts);
  }
  for (const char* const outcome : {"keep", "discard", "alike"})
    EXPECT_GE(counts[outcome], static_cast<int>(count / 10)) << outcome;
}

}  // namespace

}  // namespace meridian::sim
