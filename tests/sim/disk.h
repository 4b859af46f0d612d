#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "edge/tiers/ssd/disk.h"
#include "tests/sim/dice.h"

namespace meridian::sim {

// One machine's files. A write is in the page cache until its file is synced; a crash of the machine takes
// any part of what was not, and leaves writes torn. Now and then a write or a sync fails.
class SimDisk final : public ssd::Disk {
 public:
  explicit SimDisk(Dice dice) : dice_(dice) {}

  // A failing disk: so many of a thousand writes, syncs and renames fail.
  void fail_permille(std::uint64_t permille) { fail_permille_ = permille; }
  // The power goes: what was not synced may be lost.
  void crash();
  // Whether everything that was written is synced.
  std::uint64_t syncs() const { return syncs_; }

  Result<std::unique_ptr<ssd::DiskFile>> open(const std::string& path, OpenOptions how) override;
  int rename(const std::string& from, const std::string& to) override;

 private:
  class File;
  struct Write {
    std::uint64_t offset;
    std::string bytes;
  };
  struct Image {
    std::string durable;
    std::string seen;  // with what is only in the page cache
    std::vector<Write> unsynced;
  };
  static void put(std::string& bytes, const Write& write, std::size_t most);
  bool fails() { return fail_permille_ != 0 && dice_.below(1000) < fail_permille_; }

  Dice dice_;
  std::uint64_t fail_permille_ = 0;
  std::uint64_t syncs_ = 0;
  std::map<std::string, std::shared_ptr<Image>> files_;
};

}  // namespace meridian::sim
