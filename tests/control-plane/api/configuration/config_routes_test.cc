#include <future>

#include "lib/wire/fleet_config.h"
#include "tests/control-plane/api/api_nodes.h"

// Versions of the fleet's configuration, asked for more than once.
namespace meridian::control {
namespace {

class ApiConfigTest : public ApiTest {
 protected:
  static std::string body(const std::string& host, const std::string& more = "") {
    return R"({"document":"sites: [ { hosts: [)" + host +
           R"(.test], origins: [ { url: 'http://192.0.2.1' } ] } ]")" + more + "}";
  }
  static std::string follows(int version) { return "If-Match: \"" + std::to_string(version) + "\"\r\n"; }
  std::unique_ptr<Client> apply(const std::string& wanted, int after, const std::string& key = "") {
    return answered(first_.ask("POST", "/v1/config", admin_.text, wanted, key, follows(after)));
  }
  std::unique_ptr<Client> go_back(const std::string& wanted, const std::string& key,
                                  const std::string& more) {
    return answered(first_.ask("POST", "/v1/config/rollback", admin_.text, wanted, key, more));
  }
  // A version that is everywhere.
  void finish(const std::string& host, int version) {
    EXPECT_EQ(apply(body(host), version - 1)->status(), 201);
    wire::RolloutLogEntry step;
    step.version = static_cast<std::uint64_t>(version), step.step = wire::RolloutStep::kFinish;
    append("rollout", serialize(step));
  }
  std::string newest() { return answered(first_.ask("GET", "/v1/config", viewer_.text))->text(); }
  const ConfigHistory& config() const { return first_.log.state()->config_history(); }
};

// Each asks for the version before, as he sees it: the fleet goes back once, and not to what it has left.
TEST_F(ApiConfigTest, AWayBackThatIsAskedForTwiceIsOne) {
  for (int i = 1; i <= 3; ++i) finish("v" + std::to_string(i), i);
  EXPECT_EQ(go_back("{}", "k", "")->status(), 428);
  const auto back = go_back("{}", "k", follows(3));
  EXPECT_EQ(back->status(), 201) << back->text();
  const auto again = go_back("{}", "k", follows(3));
  EXPECT_EQ(again->status(), 200) << again->text();
  EXPECT_EQ(again->count(R"("version":4)"), 1U);
  EXPECT_EQ(go_back(R"({"message":"other"})", "k", follows(3))->status(), 422);
  EXPECT_EQ(go_back("{}", "", follows(3))->status(), 412);
  EXPECT_EQ(config().newest()->restores, 2U);
  EXPECT_NE(newest().find(R"("before":1)"), std::string::npos);
  EXPECT_EQ(go_back("{}", "", follows(4))->status(), 201);
  EXPECT_EQ(config().newest()->restores, 1U);
  EXPECT_EQ(go_back("{}", "", follows(5))->status(), 409);
  // Whoever names a version may go anywhere.
  EXPECT_EQ(go_back(R"({"to":3})", "", "")->status(), 201);
  EXPECT_EQ(config().newest()->restores, 3U);
}

TEST_F(ApiConfigTest, AKeyStandsForAllThatWasSaid) {
  const std::string wanted = body("a", R"(,"message":"m","stages":[{"regions":["eu"]}])");
  EXPECT_EQ(apply(wanted, 0, "k")->status(), 201);
  EXPECT_EQ(apply(wanted, 0, "k")->status(), 200);
  for (const std::string& other :
       {body("b", R"(,"message":"m","stages":[{"regions":["eu"]}])"),
        body("a", R"(,"message":"n","stages":[{"regions":["eu"]}])"), body("a", R"(,"message":"m")")})
    EXPECT_EQ(apply(other, 0, "k")->status(), 422) << other;
}

// The first answer was that nobody knows. Meanwhile there was traffic, and what a new version is compared
// with is another number.
TEST_F(ApiConfigTest, ARequestIsKnownAgainThatWasNotAnswered) {
  first_.edges.emplace_back().name = "e";
  first_.edges[0].report.emplace();
  cluster_.holds_appends = true;
  EXPECT_EQ(apply(body("a"), 0, "k")->status(), 503);
  turn_until([&] {
    first_.edges[0].report->requests += 1000;
    return first_.rollout.baseline_error_rate_ppm(100).has_value();
  });
  auto again = first_.ask("POST", "/v1/config", admin_.text, body("a"), "k", follows(0));
  turn_until([&] { return first_.log.queue_length() == 1; });
  cluster_.release_appends();
  again = answered(std::move(again));
  EXPECT_EQ(again->status(), 200) << again->text();
  EXPECT_EQ(again->count(R"("version":1)"), 1U);
}

// Both wait for the same append, and what a version is compared with has changed between them.
TEST_F(ApiConfigTest, ARequestIsKnownAgainThatIsOnItsWay) {
  first_.edges.emplace_back().name = "e";
  first_.edges[0].report.emplace();
  turn_until([&] {
    first_.edges[0].report->requests += 1000;
    return first_.rollout.baseline_error_rate_ppm(100).has_value();
  });
  cluster_.holds_appends = true;
  const auto before = first_.ask("POST", "/v1/purges", admin_.text, R"({"tag":"a"})");
  turn_until([&] { return !cluster_.held_appends.empty(); });
  std::vector<std::unique_ptr<Client>> clients;
  for (std::size_t i = 1; i <= 2; ++i) {
    clients.push_back(first_.ask("POST", "/v1/config", admin_.text, body("a"), "k", follows(0)));
    turn_until([&] { return first_.log.queue_length() == i; });
    first_.edges.clear();
  }
  cluster_.release_appends();
  EXPECT_EQ(answered(std::move(clients[0]))->status(), 201);
  const auto again = answered(std::move(clients[1]));
  EXPECT_EQ(again->status(), 200) << again->text();
  EXPECT_EQ(again->count(R"("version":1)"), 1U);
}

// What the log would refuse is not told as if somebody had been faster.
TEST_F(ApiConfigTest, StagesThatTheLogHasNoRoomForAreRefused) {
  const auto stages = [](std::size_t count, std::size_t regions) {
    const std::string name = "a-region-with-a-long-name-";
    std::string list;
    for (std::size_t i = 0; i < regions; ++i) list += name + std::to_string(i) + ", ";
    std::string text = "rollout: { stages: [";
    for (std::size_t i = 0; i < count; ++i) text += "{ regions: [" + list + "] }, ";
    text += "] }\\nregions: [";
    for (std::size_t i = 0; i < regions; ++i) text += "{ name: " + name + std::to_string(i) + " }, ";
    return text + "]\\n";
  };
  const auto status = [&](const std::string& text) {
    std::string wanted = body("a");
    wanted.insert(wanted.find("sites:"), text);
    return apply(wanted, 0)->status();
  };
  EXPECT_EQ(status(stages(wire::kMaxStages, 1)), 422);
  EXPECT_EQ(status(stages(1, wire::kMaxStageTerms + 1)), 422);
  EXPECT_EQ(status(stages(wire::kMaxStages - 1, wire::kMaxStageTerms)), 422);
  EXPECT_EQ(status("rollout: { stages: [ { labels: [a=1, a=2] } ] }\\n"), 422);
  EXPECT_EQ(status(stages(wire::kMaxStages - 1, 1)), 201);
}

// A long document takes a second to check: others are answered meanwhile.
TEST_F(ApiConfigTest, DocumentsAreCheckedBesideTheLoop) {
  std::promise<void> gate;
  first_.plan_thread.submit_job(
      [open = gate.get_future().share()] {
        open.wait();
        return true;
      },
      [](bool) {});
  const auto plan = first_.ask("POST", "/v1/config/plan", viewer_.text, body("a"));
  // One is under way and eight wait.
  std::vector<std::unique_ptr<Client>> others;
  for (int i = 0; i < 8; ++i)
    others.push_back(first_.ask("POST", "/v1/config/plan", viewer_.text, body("a")));
  EXPECT_EQ(answered(first_.ask("POST", "/v1/config/plan", viewer_.text, body("a")))->status(), 503);
  EXPECT_EQ(first_.handlers.config_routes().rejected_validation_count(), 1U);
  EXPECT_EQ(plan->status(), 0);
  // Whoever may apply one does not stand behind those who only look.
  auto applied = first_.ask("POST", "/v1/config", admin_.text, body("a"), "", follows(0));
  EXPECT_EQ(answered(std::move(applied))->status(), 201);
  gate.set_value();
  turn_until([&] { return plan->status() != 0 && others.back()->status() != 0; });
  EXPECT_EQ(plan->status(), 200) << plan->text();
  EXPECT_EQ(others.back()->status(), 200);
}

// Why a stage waits anew.
TEST_F(ApiConfigTest, ARollOutTellsOfCrashes) {
  RolloutEdgeStatus& edge = first_.edges.emplace_back();
  edge.name = "e", edge.region = "eu";
  edge.report.emplace().config_version = 1;
  EXPECT_EQ(apply(body("a", R"(,"stages":[{"regions":["eu"],"wait_ms":60000}])"), 0)->status(), 201);
  const auto tells = [&](const std::string& what) {
    return answered(first_.ask("GET", "/v1/rollout", viewer_.text))->count(what) == 1;
  };
  // Until it is known how often it has.
  turn_until([&] {
    ++edge.report->requests;
    return !tells(R"("requests":0)");
  });
  EXPECT_TRUE(tells(R"("crashes":0)"));
  edge.report->started_ms = 1, edge.report->after_crash = true;
  turn_until([&] { return tells(R"("crashes":1)"); });
}

}  // namespace
}  // namespace meridian::control
