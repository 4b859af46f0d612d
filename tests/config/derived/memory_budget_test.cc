#include "config/derived/memory_budget.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::config {
namespace {

EdgeConfig edge_with_memory_keys(const std::string& keys) {
  auto parsed = parse_edge_config(
      "listen: [ { address: '127.0.0.1:80' } ]\n"
      "sites: [ { hosts: [a.test], origins: [ { url: 'http://127.0.0.1:1' } ] } ]\n" +
          keys,
      "edge.yaml");
  EXPECT_TRUE(parsed) << parsed.error().context;
  return parsed ? *parsed : EdgeConfig();
}

TEST(MemoryBudget, AmpleMemoryKeepsTheDefaults) {
  for (const std::uint64_t memory : {4 * kGiB, kTiB, std::uint64_t{UINT64_MAX}}) {
    EdgeConfig config;
    config.cache.ssd.emplace();
    EXPECT_TRUE(apply_memory_budget(config, {memory, memory, 256}).warnings.empty());
    EXPECT_EQ(config.cache.ram_bytes, 256 * kMiB);
    EXPECT_EQ(config.cache.ssd->read_buffer_bytes, 256 * kMiB);
    EXPECT_EQ(config.workers + config.compression.threads + config.limits.connections, 0U);
    EXPECT_EQ(config.memory.tcp_unsent_bytes, 0U);
  }
}

TEST(MemoryBudget, DefaultsFitEveryMachine) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 500; ++round) {
    const std::uint64_t memory = 96 * kMiB + random() % (32 * kMiB << random() % 7);
    const auto processors = static_cast<unsigned>(1 + random() % 256);
    SCOPED_TRACE(std::to_string(memory) + " bytes, processors: " + std::to_string(processors));
    EdgeConfig config;
    const SsdConfig& ssd = config.cache.ssd.emplace();
    config.cache.memcached.emplace();
    config.tracing.emplace();
    EXPECT_TRUE(apply_memory_budget(config, {memory, memory, processors}).warnings.empty());
    EXPECT_LE(config.cache.ram_bytes + config.cache.fill_bytes + ssd.buffer_bytes + ssd.read_buffer_bytes,
              memory / 2);
    EXPECT_LE((config.workers > 0 ? config.workers : processors) * 32 * kMiB, memory);
    EXPECT_GE(config.compression.streams, 1U);
    EXPECT_GE(config.limits.connections, 1000U);
  }
}

TEST(MemoryBudget, KeysThatAreSetToTheirDefaultsStayAndCauseAWarning) {
  EdgeConfig config =
      edge_with_memory_keys("cache: { ram: 256MiB }\nlimits: { connections: 0 }\nworkers: 40\n");
  const MemoryBudgetReport report = apply_memory_budget(config, {256 * kMiB, 256 * kMiB, 64});
  EXPECT_EQ(config.cache.ram_bytes, 256 * kMiB);
  EXPECT_EQ(config.cache.fill_bytes, 32 * kMiB);
  EXPECT_EQ(config.limits.connections, 0U);
  EXPECT_EQ(config.workers, 40U);
  ASSERT_EQ(report.warnings.size(), 1U);
  EXPECT_TRUE(report.warnings[0].starts_with("the configured sizes need"));
}

TEST(MemoryBudget, CacheAboveTheLimitIsReducedWithAWarning) {
  EdgeConfig config = edge_with_memory_keys("cache: { ram: 64GiB }\n");
  EXPECT_EQ(apply_memory_budget(config, {8 * kGiB, 8 * kGiB}).warnings.at(0),
            "cache.ram is 64GiB, but this machine or its control group has 8GiB of memory: the cache gets "
            "6GiB");
  EXPECT_EQ(config.cache.ram_bytes, 6 * kGiB);
}

TEST(MemoryBudget, AvailableMemoryExcludesNeighboursButNotThePredecessor) {
  const MemorySample sample{kGiB, 250 * kMiB, 5 * kMiB};
  OverloadConfig overload;
  EXPECT_EQ(available_memory_bytes(sample, overload), 256 * kMiB);
  EXPECT_EQ(available_memory_bytes(sample, overload, 256 * kMiB), 512 * kMiB);
  EXPECT_EQ(available_memory_bytes({}, overload), UINT64_MAX);
  overload.memory_bytes = 100 * kMiB;
  EXPECT_EQ(available_memory_bytes(sample, overload), 100 * kMiB);
}

}  // namespace
}  // namespace meridian::config
