#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/purge/local_purge_applier.h"
#include "edge/worker/worker.h"
#include "lib/net/memory_stream.h"
#include "tests/edge/tiers/ssd/fault_disk.h"
#include "tests/edge/tiers/ssd/harness.h"
#include "tests/origin/upstream/harness.h"

// A worker of an edge, or several, in front of an origin on loopback, with an SSD tier on a disk that does
// what a test tells it; all but the tier's own threads on one loop, under a clock that moves only when told
// to.
namespace meridian::edge::test {

// A client on a stream in memory, which reads all that comes.
class MemoryClient final : public StreamHandler {
 public:
  explicit MemoryClient(std::unique_ptr<Stream> stream) : stream_(std::move(stream)) {
    stream_->set_handler(this);
    stream_->set_interest(true, false);
  }
  void ask(std::string_view path, std::string_view fields = "") {
    std::string text = "GET " + std::string(path) + " HTTP/1.1\r\nHost: a.test\r\n";
    text.append(fields).append("\r\n");
    const iovec part{text.data(), text.size()};
    EXPECT_EQ(stream_->write(&part, 1).bytes, text.size());
  }
  // Whether it takes what comes.
  void reads(bool on) { stream_->set_interest(on, false); }
  // The body of the last answer, as far as it has come.
  std::string_view body() const {
    constexpr std::string_view kEnd = "\r\n\r\n";
    const std::size_t end = last_head_ == std::string::npos ? last_head_ : received.find(kEnd, last_head_);
    if (end == std::string::npos) return {};
    return std::string_view(received).substr(end + kEnd.size());
  }
  std::string received;
  bool ended = false;

 private:
  void on_readable() override {
    char buffer[65536];
    for (;;) {
      const IoResult got = stream_->read(buffer, sizeof buffer);
      if (got.kind == IoResult::Kind::kOk) {
        received.append(buffer, got.bytes);
        find_last_head(got.bytes);
        continue;
      }
      ended = got.kind != IoResult::Kind::kWouldBlock;
      if (ended) stream_->set_interest(false, false);
      return;
    }
  }
  void on_writable() override {}
  // Only in what is new: a body of megabytes is asked for after each of its pieces.
  void find_last_head(std::size_t new_bytes) {
    constexpr std::string_view kBegin = "HTTP/1.1 2";
    const std::size_t seen = received.size() - new_bytes;
    const std::size_t from = seen - std::min(seen, kBegin.size() - 1);
    // Forwards, because rfind() calls memcmp() for every byte.
    for (std::size_t at = from; (at = received.find(kBegin, at)) != std::string::npos; ++at) last_head_ = at;
  }
  std::unique_ptr<Stream> stream_;
  std::size_t last_head_ = std::string::npos;
};

class WorkerTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kRamBytes = 4 << 20;

  // With all that was set before.
  void start() {
    SsdOptions ssd = meridian::test::small_options("disk", SsdIo::kThreads);
    ssd.size_bytes = ssd_bytes;
    ssd.chunk_bytes = chunk_bytes;
    if (!has_disk_timeouts) ssd.read_timeout_ms = ssd.stall_timeout_ms = 3'600'000;
    ssd.max_object_share = 1;
    ssd.disk = &disk;
    ssd.clock = &clock;
    cold.set_purge_index(purges);
    cold.mark_ssd_as_configured();
    ASSERT_TRUE(cold.set_ssd(SsdTier::open(std::move(ssd)).value()));
    const std::string text =
        "listen: [ { address: 127.0.0.1:1 } ]\nsites:\n  - hosts: [\"*\"]\n    origins: [ { url: \"" +
        origin.url() + "\" } ]\n" + site;
    auto config = config::parse_edge_config(text, "edge.yaml");
    ASSERT_TRUE(config) << config.error().context;
    auto table = SiteTable::make(*config, nullptr);
    ASSERT_TRUE(table) << table.error().context;
    sites = *table;
    log = AccessLog::open(config->access_log).value();
    for (std::unique_ptr<Worker>& worker : workers) {
      worker = std::make_unique<Worker>(*loop, shared(), *log, connections, registry->add_thread_counters(),
                                        *config);
      worker->set_site_table(sites);
      worker->store().attach_ssd_tier();
    }
  }
  SharedWorkerState shared() {
    return {ram, purges, miss_ratio, cold, fills, recalls, fill_bytes, nullptr, local_purges, nullptr};
  }
  std::unique_ptr<MemoryClient> client(std::size_t of_worker = 0) {
    auto [far, near] = make_memory_stream_pair(*loop);
    workers.at(of_worker)->accept(std::move(near), false);
    return std::make_unique<MemoryClient>(std::move(far));
  }
  // False when it does not come to pass; the bound is only there to end a broken test.
  bool drive(const std::function<bool()>& done) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(300);
    while (!done()) {
      if (std::chrono::steady_clock::now() > end) return false;
      loop->run_once();
    }
    return true;
  }
  void turns(int count = 50) {
    while (count-- > 0) loop->run_once();
  }
  // Until all that can move by itself has moved; then time goes on, in small steps, up to `most_ms` of it.
  bool comes_to(const MemoryClient& client, const std::function<bool()>& done, std::int64_t most_ms) {
    constexpr std::int64_t kStepMs = 250;
    for (std::int64_t passed_ms = 0;; passed_ms += kStepMs) {
      std::size_t before = 0;
      do {
        before = client.received.size();
        turns(50);
        if (done()) return true;
      } while (client.received.size() != before);
      if (passed_ms >= most_ms) return false;
      clock.advance_ms(kStepMs);
    }
  }
  SsdTier& tier() { return *cold.ssd(); }
  // All that was put is on the disk, and no longer in the memory of the log.
  void flush() {
    std::atomic<bool> is_done{false};
    tier().flush([&](bool) { is_done = true; });
    EXPECT_TRUE(drive([&] { return is_done.load(); }));
  }

  std::string site;
  std::uint64_t ssd_bytes = 64 << 20;
  std::uint64_t chunk_bytes = 32 << 10;
  bool has_disk_timeouts = true;  // false if the test advances the clock while the disk thread may still read
  meridian::test::SharedClock clock;
  meridian::test::FaultDisk disk;
  std::unique_ptr<EventLoop> loop = EventLoop::create(clock).value();
  upstream::test::ScriptedOrigin origin{*loop};
  PurgeIndex purges;
  LocalPurgeApplier local_purges{purges};
  RamTier ram{{.capacity_bytes = kRamBytes,
               .on_evict = [this](const RamTier::Evicted& evicted) { cold.on_ram_eviction(ram, evicted); }}};
  MissRatioCurve miss_ratio{64};
  ColdTiers cold;
  FillTable fills;
  ColdTierLookupTable recalls;
  std::shared_ptr<const SiteTable> sites;
  std::unique_ptr<AccessLog> log;
  std::atomic<std::uint64_t> connections{0};
  std::atomic<std::uint64_t> fill_bytes{0};
  std::unique_ptr<stats::MetricsRegistry> registry =
      stats::MetricsRegistry::create(stats::Program::kEdge, "test");
  std::vector<std::unique_ptr<Worker>> workers = std::vector<std::unique_ptr<Worker>>(1);
};

}  // namespace meridian::edge::test
