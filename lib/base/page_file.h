#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "lib/base/bytes.h"
#include "lib/base/mutex.h"

namespace meridian {

class PageExtent;

// Memory that the kernel can send from without copying: pages of an unnamed file in memory. Pages are written
// once and read through a mapping. Sockets take them by sendfile(), everything else reads them by address. A
// written page is never written again. Freed pages are punched out of the file: a socket that still holds a
// page keeps its content, and what is written at that place later gets a new page. The file is mapped one
// window at a time. Freed room is handed out again before another window is opened, and a window in which
// nothing is in use is unmapped: so the mappings grow with the data in use, and not with all data ever
// written. Thread-safe.
class PageFile : public std::enable_shared_from_this<PageFile> {
 public:
  // Returns nullptr if the kernel does not support such files, or gives them pages above kPageMaxBytes.
  // `huge_page_settings` is the kernel's directory of settings for transparent huge pages.
  static std::shared_ptr<PageFile> create(
      const char* huge_page_settings = "/sys/kernel/mm/transparent_hugepage");
  ~PageFile();
  PageFile(const PageFile&) = delete;
  PageFile& operator=(const PageFile&) = delete;

  // Each run occupies whole pages, so larger pages would waste most of the memory.
  static constexpr std::size_t kPageMaxBytes = std::size_t{64} << 10U;
  static constexpr std::size_t kRunMaxBytes = std::size_t{16} << 20U;

  // The largest page that the kernel may use for this file. Runs never share one: a hole in part of a page
  // is zeroed in place and then overwritten, even while a socket still holds that page.
  std::size_t page_bytes() const { return page_bytes_; }

  // Reserves room for this many bytes (at most kRunMaxBytes). The room takes no memory until it is written.
  // Returns an empty reference when the address space or the limits of the process are used up, or when
  // huge pages have been enabled since the file was created.
  Ref<PageExtent> reserve(std::size_t bytes);

 private:
  friend class PageExtent;
  static constexpr std::size_t kWindowBytes = std::size_t{256} << 20U;

  PageFile(int fd, std::size_t page_bytes) : fd_(fd), page_bytes_(page_bytes) {}
  std::size_t round_up_to_pages(std::size_t bytes) const {
    return (bytes + page_bytes_ - 1) / page_bytes_ * page_bytes_;
  }
  bool map_new_window() REQUIRES(mutex_);
  void add_free_range(std::uint64_t offset, std::size_t bytes) REQUIRES(mutex_);
  std::size_t remove_free_range(std::uint64_t offset) REQUIRES(mutex_);
  // Frees the room, and punches its pages out of the file.
  void release_range(std::uint64_t offset, std::size_t bytes) EXCLUDES(mutex_);

  const int fd_;
  const std::size_t page_bytes_;
  // Guards which room of the file is free. Held while room is handed out or given back; now and then while a
  // window is mapped or unmapped.
  Mutex mutex_;
  std::map<std::uint64_t, char*> windows_ GUARDED_BY(mutex_);  // where each is mapped, by its offset
  std::uint64_t end_ GUARDED_BY(mutex_) = 0;                   // of the file
  // The free room of all windows, twice: by offset and by size.
  std::map<std::uint64_t, std::size_t> free_ GUARDED_BY(mutex_);
  std::set<std::pair<std::size_t, std::uint64_t>> free_by_size_ GUARDED_BY(mutex_);
};

// A contiguous range of a PageFile. One owner writes it from front to back. Written bytes are shared
// read-only at once, even while more are being written.
class PageExtent final : public RefCounted {
 public:
  // Copies as many of the bytes as fit, and returns a slice of the copy. The slice is empty when nothing
  // fits.
  SharedBytes append(std::string_view bytes);
  std::size_t remaining_bytes() const { return capacity_ - size_; }
  // Call this when no more bytes will come: the unused room is for others.
  void close();

  std::size_t footprint_bytes() const noexcept override;
  FileLocation file_location(const char* data) const noexcept override;

 private:
  friend class PageFile;
  PageExtent(std::shared_ptr<PageFile> file, std::uint64_t offset, char* memory, std::size_t capacity)
      : file_(std::move(file)), offset_(offset), memory_(memory), capacity_(capacity) {}
  ~PageExtent() override = default;
  void destroy() const noexcept override;

  const std::shared_ptr<PageFile> file_;
  const std::uint64_t offset_;
  char* const memory_;
  std::size_t capacity_;
  std::size_t size_ = 0;
};

// Copies a body into pages while it arrives, run after run.
class PageWriter {
 public:
  // `expected_bytes`: size of the whole body, if known.
  PageWriter(std::shared_ptr<PageFile> file, std::uint64_t expected_bytes)
      : file_(std::move(file)), expected_bytes_(expected_bytes) {}
  ~PageWriter() {
    if (run_) run_->close();
  }
  PageWriter(const PageWriter&) = delete;
  PageWriter& operator=(const PageWriter&) = delete;

  // Takes the first part of `bytes` and returns it: copied into pages if there is room, otherwise as it is.
  // The rest stays in `bytes`.
  SharedBytes consume_prefix(SharedBytes& bytes);

 private:
  const std::shared_ptr<PageFile> file_;
  const std::uint64_t expected_bytes_;
  std::uint64_t reserved_bytes_ = 0;
  Ref<PageExtent> run_;
};

}  // namespace meridian
