#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>

#include "tests/sim/traffic/ledger.h"
#include "tests/sim/traffic/simulated_edge.h"
#include "tests/sim/traffic/simulation.h"

// Generated faults on the way to a distant app. The oracle knows only what the clients and the app saw.
namespace meridian::sim::traffic {
namespace {

constexpr const char* kNearIp = "10.1.0.1";
constexpr const char* kRelayIp = "10.2.0.1";

class DistantApp {
 public:
  DistantApp(std::uint64_t seed, stats::ThreadCounters& counters)
      : world(seed, std::getenv("MERIDIAN_DISTANCE_VERBOSE") != nullptr),
        dice(seed, "distance"),
        counters_(counters) {}

  void start_app(const LedgerApp::Options& options) { app.emplace(internet, app_host, options); }
  void start_lone_edge() { start(near_, near_host, "", ""); }
  void start_near_edge(const std::string& site_keys = "") {
    start(near_, near_host, fleet_keys("near", kNearIp, "far", kRelayIp), site_keys);
  }
  void start_relay(const std::string& site_keys = "") {
    relay_host.machine.set_up(true);
    start(relay_, relay_host, fleet_keys("far", kRelayIp, "near", kNearIp), site_keys);
  }
  void kill_relay() {
    relay_host.machine.set_up(false);
    internet.forget(relay_host.machine);
    relay_.reset();
  }
  const LedgerCall& send(std::size_t body_bytes) {
    return calls.emplace_back(*client_loop_, *SocketAddress::from_ip(kNearIp, 80), calls.size(), body_bytes);
  }
  void wait(std::int64_t us) { world.run_until(world.now_us() + us); }
  void send_traffic(std::int64_t for_us, std::int64_t max_pause_us) {
    for (const std::int64_t end_us = world.now_us() + for_us; world.now_us() < end_us;) {
      send(pick<std::size_t>(dice, {0, 0, 0, 0, 10, 10, 70'000, 400'000}));
      wait(dice.between(kMs, max_pause_us));
    }
  }
  bool was_relayed(const LedgerCall& call) {
    return call.has_succeeded() && app->arrivals(call.number).back().from == kRelayIp;
  }
  // A POST may be lost only if it was sent between these times.
  void check_calls(std::int64_t losses_from_us = 0, std::int64_t losses_until_us = 0) {
    wait(40 * kSecond);
    for (const LedgerCall& call : calls) {
      SCOPED_TRACE(testing::Message()
                   << "request " << call.number << " with " << call.body_bytes << " bytes at "
                   << (call.sent_us - losses_from_us) / kMs << " ms: " << call.response.head.text());
      ASSERT_NE(call.ended_us, 0);
      ASSERT_TRUE(call.body_bytes == 0 || app->arrivals(call.number).size() <= 1);
      const bool is_exposed = call.ended_us >= losses_from_us && call.sent_us < losses_until_us;
      const bool was_cut = call.response.status == 200 && !call.response.is_complete;
      ASSERT_TRUE(call.has_succeeded() || (is_exposed && (call.body_bytes > 0 || was_cut)));
    }
  }

  World world;
  Dice dice;
  const std::int64_t delay_us = dice.between(11 * kMs, 120 * kMs);
  Internet internet{world, {.window_bytes = 1U << 20U, .loses_packets = false, .other_region_us = delay_us}};
  Host client_host{internet, "client", "10.9.0.1", "near"}, near_host{internet, "near", kNearIp, "near"},
      relay_host{internet, "far", kRelayIp, "far"}, app_host{internet, "app", kAppIp, "far"};

 private:
  static std::string fleet_keys(const std::string& own, const std::string& own_ip, const std::string& other,
                                const std::string& other_ip) {
    return "region: " + own + "\npeers: { self: " + own + ", members: [ { name: " + own + ", address: '" +
           own_ip + ":80' } ] }\nregions: [ { name: " + other + ", edges: [ { name: " + other +
           ", address: '" + other_ip + ":80' } ] } ]\n";
  }
  void start(std::optional<SimulatedEdge>& edge, Host& host, const std::string& keys,
             const std::string& site_keys) {
    const auto config = config::parse_edge_config(
        keys + "listen: [ { address: '" + host.machine.ip().ip() +
            ":80' } ]\ncache: { ram: 1MiB }\nworkers: " + std::to_string(dice.between(1, 4)) +
            "\nsites: [ { hosts: [app.test], origins: [ { url: 'http://10.7.0.1' } ], " + site_keys +
            " } ]\n",
        "edge.yaml");
    ASSERT_TRUE(config) << config.error().context;
    edge.emplace(internet, host, *config, counters_).keep_links();
  }

  stats::ThreadCounters& counters_;
  SteppedLoop client_loop_{client_host.machine, client_host.network};
  std::optional<SimulatedEdge> near_, relay_;

 public:
  std::optional<LedgerApp> app;
  std::deque<LedgerCall> calls;
};

// MERIDIAN_DISTANCE_FROM and MERIDIAN_DISTANCE_SEEDS select the seeds.
void for_each_seed(std::uint64_t count, const std::function<void(DistantApp&)>& story) {
  const auto setting = [](const char* name, std::uint64_t otherwise) -> std::uint64_t {
    const char* const text = std::getenv(name);
    return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
  };
  Simulation simulation;
  const std::uint64_t first = setting("MERIDIAN_DISTANCE_FROM", 1), bugs = bug_count();
  for (std::uint64_t seed = first;
       seed < first + setting("MERIDIAN_DISTANCE_SEEDS", count) && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    story(*std::make_unique<DistantApp>(seed, simulation.counters()));
    EXPECT_EQ(bug_count(), bugs);
  }
}

void start_fleet(DistantApp& s, const std::string& site_keys = "") {
  s.start_near_edge(site_keys);
  s.wait(s.dice.between(0, 2 * kSecond));
  s.start_relay(site_keys);
  s.wait(15 * kSecond);
}

TEST(Distance, FirstRequestAndBurstsAfterAnyPauseTakeOneLongRoundTrip) {
  for_each_seed(10, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s, pick(s.dice, {"", "shield: far"}));
    for (const std::int64_t pause_s : {5, 80, 1200}) {
      for (int i = 0; i < 20; ++i) s.send(pause_s > 5 && s.dice.one_in(2) ? 10 : 0);
      s.wait(pause_s * kSecond);
    }
    s.send(10);
    s.check_calls();
    for (const LedgerCall& call : s.calls) {
      ASSERT_TRUE(s.was_relayed(call)) << call.number;
      // A simulated packet takes up to twice the delay.
      ASSERT_LT(call.ended_us - call.sent_us, 4 * s.delay_us + 10 * kMs) << call.number;
    }
  });
}

TEST(Distance, FaultOfTheRelayLosesOnlyPostsAroundItsStartAndRepeatsNone) {
  for_each_seed(60, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s);
    const std::int64_t pause_us = pick(s.dice, {200 * kMs, kSecond, 4 * kSecond});
    s.send(0);
    s.send_traffic(5 * kSecond, pause_us);
    Machine& relay = s.relay_host.machine;
    const Machine& other = s.dice.one_in(2) ? s.near_host.machine : s.app_host.machine;
    const std::int64_t began_us = s.world.now_us(), length_us = s.dice.between(100 * kMs, 30 * kSecond);
    const std::string fault = pick(s.dice, {"kill", "hang", "drop", "reset", "delay"});
    SCOPED_TRACE(fault + ", towards " + other.name());
    if (fault == "kill") s.kill_relay();
    if (fault == "hang") relay.freeze_until(began_us + length_us);
    if (fault == "drop") s.internet.block(relay, other);
    if (fault == "reset") s.internet.cut(relay, other);
    if (fault == "delay") s.internet.slow_down(relay, s.dice.between(0, 2 * kSecond));
    s.send_traffic(length_us, pause_us);
    s.internet.unblock_all();
    s.internet.slow_down(relay, 0);
    if (fault == "kill") s.start_relay();
    s.send_traffic(90 * kSecond, 4 * kSecond);
    const LedgerCall& last = s.send(10);
    // Pings reveal a silent relay. Only a request reveals that the relay has lost the app.
    const bool needs_request = fault == "drop" && &other == &s.app_host.machine;
    s.check_calls(began_us, began_us + (needs_request ? pause_us + 7 * kSecond : 4 * kSecond));
    EXPECT_TRUE(s.was_relayed(last));
  });
}

TEST(Distance, ALinkIsUsedSoonAfterOneOutageButNotWhileItFlaps) {
  for_each_seed(20, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s);
    const auto send_after_outage = [&](std::int64_t outage_us) {
      s.internet.block(s.relay_host.machine, s.near_host.machine);
      s.wait(outage_us);
      s.internet.unblock_all();
      s.wait(kSecond + 8 * s.delay_us);
      const LedgerCall* const call = &s.send(0);
      s.wait(s.dice.between(kSecond, 10 * kSecond));
      return call;
    };
    const LedgerCall* const first = send_after_outage(s.dice.between(5 * kSecond, 90 * kSecond));
    const LedgerCall* const second = send_after_outage(s.dice.between(5 * kSecond, 20 * kSecond));
    s.wait(90 * kSecond);
    const LedgerCall& last = s.send(0);
    s.check_calls();
    EXPECT_TRUE(s.was_relayed(*first));
    EXPECT_FALSE(s.was_relayed(*second));
    EXPECT_TRUE(s.was_relayed(last));
  });
}

TEST(Distance, FirstReadsAfterAPartitionUseTheRelay) {
  for_each_seed(20, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s);
    s.internet.block(s.relay_host.machine, s.near_host.machine);
    s.internet.block(s.app_host.machine, s.near_host.machine);
    s.wait(s.dice.between(15 * kSecond, 90 * kSecond));
    s.internet.unblock_all();
    const LedgerCall& first = s.send(0);
    s.check_calls();
    EXPECT_TRUE(s.was_relayed(first));
  });
}

TEST(Distance, ReadsStopWaitingForADeadRelayOnceTheAppAnswers) {
  for_each_seed(20, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s);
    s.kill_relay();
    for (const std::int64_t allowed_wait_us : {1100 * kMs, 0 * kMs, 0 * kMs}) {
      s.wait(s.dice.between(15 * kSecond, 30 * kSecond));
      const LedgerCall& call = s.send(0);
      s.check_calls();
      EXPECT_LT(call.ended_us - call.sent_us, allowed_wait_us + 8 * s.delay_us + 300 * kMs);
    }
  });
}

// A network fault with the dimensions of tests/health/faults. It leaves one route to the app intact.
struct DrawnFault {
  explicit DrawnFault(Dice& dice)
      : path(pick(dice, {"link", "link", "relay-app", "relay-all", "direct"})),
        direction(pick(dice, {"to-app", "from-app", "both"})) {
    if (dice.one_in(5)) {
      packets.delay_us = dice.between(20 * kMs, 1250 * kMs);
      return;
    }
    packets.loss_percent = pick<std::uint64_t>(dice, {1, 10, 30, 60, 100, 100, 100, 100});
    packets.rejects = dice.one_in(4);
    packets.is_syn_only = dice.one_in(5);
    if (!packets.is_syn_only && dice.one_in(3))
      packets.min_bytes = pick<std::size_t>(dice, {577, 1281, 1401});
  }
  void apply(DistantApp& s) const {
    const auto between = [&](const Host& client, const Host& server) {
      if (direction != "from-app") s.internet.set_fault(client.machine, server.machine, packets);
      if (direction != "to-app") s.internet.set_fault(server.machine, client.machine, packets);
    };
    if (path == "link" || path == "relay-all") between(s.near_host, s.relay_host);
    if (path == "relay-app" || path == "relay-all") between(s.relay_host, s.app_host);
    if (path == "direct") between(s.near_host, s.app_host);
  }
  std::string text() const {
    return path + " " + direction + " loss=" + std::to_string(packets.loss_percent) +
           " min_bytes=" + std::to_string(packets.min_bytes) +
           " delay_ms=" + std::to_string(packets.delay_us / kMs) + (packets.rejects ? " reject" : "") +
           (packets.is_syn_only ? " syn" : "");
  }

  const std::string path, direction;
  Internet::PacketFault packets;
};

TEST(Distance, DrawnNetworkFaultLosesOnlyPostsUntilTheFirstErrorAndRepeatsNone) {
  for_each_seed(300, [](DistantApp& s) {
    const auto padding = pick<std::size_t>(s.dice, {1, 2000});
    s.start_app({.fields = "Padding: " + std::string(padding, 'x') + "\r\n"});
    start_fleet(s);
    const LedgerCall& first = s.send(0);
    s.send_traffic(5 * kSecond, kSecond);
    ASSERT_TRUE(s.was_relayed(first));
    const DrawnFault fault(s.dice);
    SCOPED_TRACE(fault.text());
    const std::int64_t began_us = s.world.now_us();
    fault.apply(s);
    s.send_traffic(s.dice.between(kSecond, 60 * kSecond), kSecond);
    s.internet.clear_faults();
    const std::int64_t healed_us = s.world.now_us();
    s.send_traffic(180 * kSecond, 12 * kSecond);
    const LedgerCall& last = s.send(10);
    // Pings miss a partial fault, but the first lost request reveals it.
    std::int64_t noticed_us = fault.path == "direct" ? 0 : healed_us;
    for (const LedgerCall& call : s.calls) {
      if (call.ended_us != 0 && !call.has_succeeded()) noticed_us = std::min(noticed_us, call.ended_us);
    }
    s.check_calls(began_us, noticed_us);
    EXPECT_TRUE(s.was_relayed(last));
  });
}

TEST(Distance, RelayWithASlowPathIsAvoidedUntilItRecovers) {
  for_each_seed(10, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s);
    s.send_traffic(s.dice.between(kSecond, 200 * kSecond), 5 * kSecond);
    const Machine& other = s.dice.one_in(2) ? s.near_host.machine : s.app_host.machine;
    s.internet.set_detour(s.relay_host.machine, other, 3 * s.delay_us);
    s.send_traffic(35 * kSecond, 2 * kSecond);
    const LedgerCall& during = s.send(0);
    s.internet.set_detour(s.relay_host.machine, other, 0);
    s.send_traffic(90 * kSecond, 5 * kSecond);
    const LedgerCall& after = s.send(0);
    s.check_calls();
    EXPECT_FALSE(s.was_relayed(during)) << other.name();
    EXPECT_TRUE(s.was_relayed(after)) << other.name();
  });
}

TEST(Distance, ShortOutageOfTheLinkDelaysUploadsButLosesNone) {
  for_each_seed(10, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s, "shield: far");
    s.internet.block(s.relay_host.machine, s.near_host.machine);
    s.send_traffic(s.dice.between(kSecond, 7 * kSecond), 300 * kMs);
    s.internet.unblock_all();
    s.check_calls();
  });
}

TEST(Distance, PostsAvoidAKeepAliveTimeoutOnceItWasSeen) {
  for_each_seed(10, [](DistantApp& s) {
    const std::int64_t timeout_ms = s.dice.between(2500, 50'000);
    s.start_app({.keep_alive_ms = timeout_ms});
    s.start_lone_edge();
    s.send(0);
    s.wait(55 * kSecond);
    for (int i = 0; i < 40; ++i) {
      s.send(10);
      s.wait(timeout_ms * kMs + s.dice.between(0, 600 * kMs) - 100 * kMs);
    }
    s.check_calls();
  });
}

TEST(Distance, ResetOnThePathNeverRepeatsAPost) {
  for_each_seed(20, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s, "shield: far");
    for (int i = 0; i < 20; ++i) {
      s.send(10);
      s.wait(s.delay_us / 5);
    }
    s.internet.cut(s.relay_host.machine, s.near_host.machine);
    s.check_calls(0, s.world.now_us());
  });
}

TEST(Distance, AppThatAdmitsOnlyTheNearEdgeLosesNoRequest) {
  for_each_seed(15, [](DistantApp& s) {
    const int status = pick(s.dice, {200, 401, 403, 404, 429, 503});
    s.start_app({.status_for_strangers = status, .known_ip = kNearIp});
    if (status == 200) s.internet.block(s.relay_host.machine, s.app_host.machine);
    start_fleet(s);
    s.send_traffic(2 * kSecond, 100 * kMs);
    s.send_traffic(400 * kSecond, 20 * kSecond);
    s.check_calls();
  });
}

TEST(Distance, RelayThatRefusesLosesNoUpload) {
  for_each_seed(10, [](DistantApp& s) {
    s.start_app({});
    s.start_near_edge("shield: far");
    s.start_relay(pick(s.dice, {"upstream: { connections: 1 }", "methods: [GET]"}));
    s.send_traffic(40 * kSecond, 500 * kMs);
    s.check_calls();
  });
}

TEST(Distance, SiteThatForbidsRelaysGoesDirectly) {
  for_each_seed(4, [](DistantApp& s) {
    s.start_app({});
    start_fleet(s, "upstream: { relay_for_speed: false }");
    s.send_traffic(30 * kSecond, 2 * kSecond);
    s.check_calls();
    for (const LedgerCall& call : s.calls) ASSERT_FALSE(s.was_relayed(call));
  });
}

TEST(Distance, ServerThatMaySpendAThreadOnThemGetsNoSpareConnections) {
  for_each_seed(4, [](DistantApp& s) {
    s.start_app({.fields = pick(s.dice, {"Server: gunicorn\r\n", "Server: unknown/1.0\r\n"})});
    s.start_lone_edge();
    s.send(0);
    s.check_calls();
    EXPECT_EQ(s.app->accepted_connections(), 1U);
  });
}

TEST(Distance, SpareConnectionsNeverMeetTheAppsTimeoutAndEndWithTheTraffic) {
  for_each_seed(30, [](DistantApp& s) {
    const std::int64_t timeout_ms =
        s.dice.one_in(2) ? s.dice.between(1000, 12'000) : s.dice.between(12'000, 70'000);
    s.start_app({.silent_timeout_ms = timeout_ms});
    s.start_lone_edge();
    std::size_t warm = 0;
    constexpr std::size_t kVisits = 20;
    for (std::size_t i = 0; i < kVisits; ++i) {
      const LedgerCall& first = s.send(10);
      for (std::uint64_t more = s.dice.below(12); more > 0; --more) s.send(10);
      s.wait(s.dice.between(61 * kSecond, 200 * kSecond));
      const auto is_warm = [&](const LedgerCall& call) {
        return call.has_succeeded() && s.app->arrivals(call.number)[0].connected_us < call.sent_us;
      };
      warm += std::any_of(s.calls.begin() + static_cast<std::ptrdiff_t>(first.number), s.calls.end(), is_warm)
                  ? 1U
                  : 0U;
    }
    s.check_calls();
    EXPECT_TRUE(timeout_ms < 10'000 || warm == kVisits - 1) << warm << " at " << timeout_ms;
    s.wait(16 * 60 * kSecond);
    const std::size_t accepted = s.app->accepted_connections();
    s.wait(600 * kSecond);
    EXPECT_EQ(s.app->accepted_connections(), accepted);
  });
}

}  // namespace
}  // namespace meridian::sim::traffic
