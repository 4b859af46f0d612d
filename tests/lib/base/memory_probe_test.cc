#include "lib/base/memory_probe.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "lib/base/page_file.h"

namespace meridian {
namespace {

class MemoryProbeTest : public testing::Test {
 protected:
  void SetUp() override {
    write("/proc/meminfo", "MemTotal:   1000 kB\nMemFree:  1 kB\nMemAvailable:    500 kB\n");
  }
  void TearDown() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  MemorySample sample() const { return MemoryProbe("self", root_).sample(); }

  const std::string root_ = testing::TempDir() + "memory-probe-" + std::to_string(::getpid());
};

TEST_F(MemoryProbeTest, WithoutCgroupsReportsTheMachine) {
  write("/proc/self/status", "VmRSS:\t  90 kB\nRssAnon:\t   7 kB\n");
  EXPECT_EQ(sample().limit_bytes, 1000U * 1024);
  EXPECT_EQ(sample().free_bytes, 500U * 1024);
  EXPECT_EQ(sample().process_bytes, 7U * 1024);
  write("/proc/meminfo", "MemTotal:");
  EXPECT_EQ(sample().limit_bytes, UINT64_MAX);
  EXPECT_EQ(sample().free_bytes, UINT64_MAX);
}

TEST_F(MemoryProbeTest, Version2CountsSharedMemoryAndTheFullestAncestor) {
  write("/proc/self/cgroup", "0::/pod/edge\n");
  write("/sys/fs/cgroup/pod/edge/memory.max", "max\n");
  write("/sys/fs/cgroup/pod/edge/memory.high", "8000\n");
  write("/sys/fs/cgroup/pod/edge/memory.current", "7000\n");
  write("/sys/fs/cgroup/pod/edge/memory.stat",
        "file 5320\nsock 500\nshmem 5000\ninactive_file 300\nactive_file 20\nslab_reclaimable 1\n");
  EXPECT_EQ(sample().free_bytes, 1321U);
  write("/sys/fs/cgroup/pod/memory.max", "20000\n");
  write("/sys/fs/cgroup/pod/memory.current", "19900\n");
  const MemoryProbe probe("self", root_);
  EXPECT_EQ(probe.sample().limit_bytes, 8000U);
  EXPECT_EQ(probe.sample().free_bytes, 100U);
  write("/sys/fs/cgroup/pod/memory.max", "10000\n");
  EXPECT_EQ(probe.sample().free_bytes, 0U);
}

TEST_F(MemoryProbeTest, Version1AddsSocketsAndIgnoresALargeDentryCache) {
  write("/proc/self/cgroup", "4:memory:/docker/hidden\n0::/\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "8000\n");
  write("/sys/fs/cgroup/memory/memory.usage_in_bytes", "7000\n");
  write("/sys/fs/cgroup/memory/memory.kmem.tcp.usage_in_bytes", "100\n");
  write("/sys/fs/cgroup/memory/memory.stat",
        "active_file 1\ntotal_inactive_file 300\ntotal_active_file 20\n");
  EXPECT_EQ(sample().free_bytes, 1220U);
  write("/sys/fs/cgroup/memory/memory.kmem.usage_in_bytes", "5000\n");
  EXPECT_EQ(sample().free_bytes, 5220U);
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(sample().free_bytes, 500U * 1024);
}

TEST_F(MemoryProbeTest, CountsUnmappedPagesOfAllPageFiles) {
  const std::shared_ptr<PageFile> file = PageFile::create();
  if (!file) GTEST_SKIP() << "memfd_create() is refused here";
  write("/proc/self/status", "");
  std::filesystem::create_directory_symlink("/proc/self/fd", root_ + "/proc/self/fd");
  const SharedBytes body = file->reserve(1 << 20)->append(std::string(1 << 20, 'x'));
  const SharedBytes other = PageFile::create()->reserve(1 << 20)->append(body.view());
  EXPECT_EQ(sample().process_bytes, body.size + other.size);
}

}  // namespace
}  // namespace meridian
