#include "tests/sim/disk.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace meridian::sim {

class SimDisk::File final : public ssd::DiskFile {
 public:
  File(SimDisk& disk, std::shared_ptr<Image> image) : disk_(disk), image_(std::move(image)) {}

  ssd::ReadResult read(std::uint64_t offset, char* to, std::size_t bytes) const override {
    if (offset >= image_->seen.size()) return {};
    return {image_->seen.copy(to, bytes, offset), 0};
  }
  int write(std::uint64_t offset, const char* from, std::size_t bytes) override {
    Write write{offset, std::string(from, bytes)};
    if (disk_.fails()) {
      // Some of it may have got there.
      write.bytes.resize(disk_.dice_.below(bytes + 1));
      put(image_->seen, write, SIZE_MAX);
      image_->unsynced.push_back(std::move(write));
      return EIO;
    }
    put(image_->seen, write, SIZE_MAX);
    image_->unsynced.push_back(std::move(write));
    return 0;
  }
  int sync() override {
    // What a failed sync has dropped stays in the page cache as if it were clean: no later one writes it.
    if (disk_.fails()) {
      image_->unsynced.clear();
      return EIO;
    }
    for (const Write& write : image_->unsynced) put(image_->durable, write, SIZE_MAX);
    image_->unsynced.clear();
    ++disk_.syncs_;
    return 0;
  }
  bool is_writable() const override { return true; }

 private:
  SimDisk& disk_;
  const std::shared_ptr<Image> image_;
};

void SimDisk::put(std::string& bytes, const Write& write, std::size_t most) {
  const std::size_t size = std::min(write.bytes.size(), most);
  if (size == 0) return;
  if (bytes.size() < write.offset + size) bytes.resize(write.offset + size);
  std::memcpy(bytes.data() + write.offset, write.bytes.data(), size);
}

void SimDisk::crash() {
  for (auto& [path, image] : files_) {
    // In any order, each whole, in part or not at all.
    for (std::size_t i = image->unsynced.size(); i > 1; --i)
      std::swap(image->unsynced[i - 1], image->unsynced[dice_.below(i)]);
    for (const Write& write : image->unsynced) {
      const std::uint64_t what = dice_.below(3);
      if (what != 0) put(image->durable, write, what == 1 ? SIZE_MAX : dice_.below(write.bytes.size() + 1));
    }
    image->unsynced.clear();
    image->seen = image->durable;
  }
}

Result<std::unique_ptr<ssd::DiskFile>> SimDisk::open(const std::string& path, OpenOptions how) {
  auto& image = files_[path];
  if (image == nullptr) image = std::make_shared<Image>();
  // Another image: who still has the old one open keeps it.
  if (how.truncate) image = std::make_shared<Image>();
  if (how.allocate_bytes > image->seen.size()) {
    image->seen.resize(how.allocate_bytes);
    image->durable.resize(how.allocate_bytes);
  }
  return std::unique_ptr<ssd::DiskFile>(std::make_unique<File>(*this, image));
}

int SimDisk::rename(const std::string& from, const std::string& to) {
  const auto found = files_.find(from);
  if (found == files_.end()) return ENOENT;
  if (fails()) return EIO;
  files_[to] = found->second;
  files_.erase(found);
  return 0;
}

}  // namespace meridian::sim
