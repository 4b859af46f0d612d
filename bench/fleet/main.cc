// Simulates a fleet of edges that follow a control plane, and a client that purges. Measures how long after
// the API's answer the last edge has applied a purge.
//   bench_fleet --url URL --token-file FILE [--ca FILE] [--edges N] [--rate REQUESTS/S] [--requests N]
//               [--targets N] [--connections N]
//   bench_fleet --url URL --token-file FILE [--ca FILE] [--edges N] --watch PURGES
// Prints "connected" once all edges have their snapshot, then waits for a line on standard input and purges.
// With --watch it waits for so many purges by others instead. Prints the results as one line of JSON.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <iostream>
#include <string>
#include <thread>

#include "bench/fleet/purger.h"
#include "bench/limit/loopback.h"
#include "lib/wire/json.h"

namespace meridian::bench {
namespace {

std::unique_ptr<EventLoop> new_loop() {
  auto loop = EventLoop::create();
  if (!loop) give_up(loop.error().context);
  return *std::move(loop);
}

double percentile(std::vector<std::int64_t>& sorted_ns, double share) {
  const auto at = static_cast<std::size_t>(share * static_cast<double>(sorted_ns.size() - 1) + 0.5);
  return static_cast<double>(sorted_ns[at]) / 1e6;
}

void write_times(std::string_view name, std::vector<std::int64_t> ns, wire::JsonWriter& to) {
  std::sort(ns.begin(), ns.end());
  const auto number = [&](std::string_view what, double ms) {
    to.key(std::string(name) + "_" + std::string(what) + "_ms").raw_json(std::to_string(ms));
  };
  number("p50", percentile(ns, 0.5));
  number("p99", percentile(ns, 0.99));
  number("max", percentile(ns, 1));
}

// When what happened to purges by their seq, as JSON, in microseconds since the Unix epoch: for who measures
// together with other processes.
class Moments {
 public:
  Moments() {
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    epoch_ns_ = now.tv_sec * 1'000'000'000LL + now.tv_nsec - mono_ns();
    writer_.begin_object();
  }
  void add(std::uint64_t seq, std::int64_t at_ns) {
    writer_.key(std::to_string(seq)).integer((epoch_ns_ + at_ns) / 1000);
  }
  std::string text() {
    writer_.end_object();
    return text_;
  }

 private:
  std::int64_t epoch_ns_ = 0;
  std::string text_;
  wire::JsonWriter writer_{text_};
};

// What the purges have come to, at the edges and for who gave them.
void purge(EventLoop& loop, Edges& edges, const Target& target, const Purger::Plan& plan,
           wire::JsonWriter& to) {
  const auto purger_loop = new_loop();
  Purger purger(*purger_loop, target, plan);
  std::thread thread([&] {
    purger.run();
    loop.stop();
  });
  loop.run();
  thread.join();
  std::uint64_t last = 0;
  for (const Purger::Receipt& receipt : purger.receipts()) last = std::max(last, receipt.seq);
  edges.until_applied(last);

  std::vector<std::int64_t> behind, answers, whole;
  Moments answered;
  for (const Purger::Receipt& receipt : purger.receipts()) {
    const std::int64_t applied_ns = edges.ledger().applied_ns(receipt.seq);
    if (applied_ns == 0) give_up("entry " + std::to_string(receipt.seq) + " was not applied everywhere");
    // Events go out before the answer does, so that the last edge may be first.
    behind.push_back(std::max<std::int64_t>(applied_ns - receipt.answered_ns, 0));
    answers.push_back(receipt.answered_ns - receipt.due_ns);
    whole.push_back(std::max(applied_ns, receipt.answered_ns) - receipt.due_ns);
    answered.add(receipt.seq, receipt.answered_ns);
  }
  write_times("behind", std::move(behind), to);
  write_times("answer", std::move(answers), to);
  write_times("whole", std::move(whole), to);
  to.key("requests").number(plan.requests).key("events").number(edges.ledger().events());
  to.key("stream_bytes").number(edges.ledger().bytes());
  to.key("seconds").raw_json(std::to_string(static_cast<double>(purger.took_ns()) / 1e9));
  to.key("answered_us").raw_json(answered.text());
}

int run(int argc, char** argv) {
  const auto text = [&](const char* name, const char* otherwise) {
    return option(argc, argv, name, otherwise);
  };
  const auto number = [&](const char* name, std::uint64_t otherwise) {
    return static_cast<std::size_t>(option_number(argc, argv, name, otherwise));
  };
  Target target{text("--url", ""), "", text("--ca", "")};
  std::ifstream(text("--token-file", "")) >> target.token;
  Purger::Plan plan;
  plan.requests_per_s = static_cast<double>(number("--rate", 20));
  plan.requests = number("--requests", 100);
  plan.targets = number("--targets", 1);
  plan.connections = number("--connections", 64);
  const std::size_t watched = number("--watch", 0);

  const auto loop = new_loop();
  const std::int64_t begin_ns = mono_ns();
  Edges edges(*loop, target, number("--edges", 1));
  edges.connect();
  const std::int64_t connect_ns = mono_ns() - begin_ns;
  std::printf("connected\n");
  std::fflush(stdout);
  std::string line;
  wire::JsonWriter writer(line);
  writer.begin_object();
  if (watched > 0) {
    edges.until_events(watched);
    Moments applied;
    edges.ledger().for_each_applied([&](std::uint64_t seq, std::int64_t at_ns) { applied.add(seq, at_ns); });
    writer.key("applied_us").raw_json(applied.text());
  } else {
    std::string go;
    std::getline(std::cin, go);
    if (plan.requests > 0) purge(*loop, edges, target, plan, writer);
  }
  writer.key("connect_ms").raw_json(std::to_string(static_cast<double>(connect_ns) / 1e6));
  writer.key("snapshot_bytes").number(edges.snapshot_bytes()).end_object();
  std::printf("%s\n", line.c_str());
  return 0;
}

}  // namespace
}  // namespace meridian::bench

int main(int argc, char** argv) { return meridian::bench::run(argc, argv); }
