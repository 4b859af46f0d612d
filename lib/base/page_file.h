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

// An anonymous in-memory file (memfd) for zero-copy sending. Sockets read it with sendfile(), and all other
// code reads it through a mapping. Thread-safe.
//
// A socket may still reference a page after it is freed, so pages are never overwritten. Freeing punches a
// hole in the file: the socket keeps the old page, and a later write at that offset gets a new one.
//
// The file is mapped in fixed-size windows. Free space is reused before a new window is mapped, and unused
// windows are unmapped. The mapped size therefore grows only with the live data.
class PageFile : public std::enable_shared_from_this<PageFile> {
 public:
  // Creates the file. Returns nullptr if the kernel lacks memfd, or would use pages larger than
  // kPageMaxBytes. `huge_page_settings` is the sysfs directory for transparent huge pages.
  static std::shared_ptr<PageFile> create(
      const char* huge_page_settings = "/sys/kernel/mm/transparent_hugepage");
  ~PageFile();
  PageFile(const PageFile&) = delete;
  PageFile& operator=(const PageFile&) = delete;

  // Largest supported page size. Each PageExtent occupies whole pages, so larger pages would waste most of
  // the memory.
  static constexpr std::size_t kPageMaxBytes = std::size_t{64} << 10U;
  static constexpr std::size_t kExtentMaxBytes = std::size_t{16} << 20U;

  // Returns the largest page size that the kernel may use for this file. Extents are aligned to this size, so
  // that freeing one punches out whole pages only. Punching out part of a page would zero those bytes in
  // place, even while a socket is still sending them.
  std::size_t page_bytes() const { return page_bytes_; }

  // Reserves a range of `bytes` (at most kExtentMaxBytes), which uses no memory until written. Returns null
  // if the address space or a process limit is exhausted, or if huge pages were enabled after the file was
  // created.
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
  // Returns a range to the free list. The file is mapped in fixed-size windows: if this range's window
  // becomes empty, it is unmapped, unless it is the only empty one.
  void release_range(std::uint64_t offset, std::size_t bytes) EXCLUDES(mutex_);

  const int fd_;
  const std::size_t page_bytes_;
  // Guards the free lists and the windows. Held while a range is reserved or released, and occasionally while
  // a window is mapped or unmapped.
  Mutex mutex_;
  // The file is mapped in windows of kWindowBytes. Maps each window's file offset to its memory address.
  std::map<std::uint64_t, char*> windows_ GUARDED_BY(mutex_);
  std::uint64_t end_ GUARDED_BY(mutex_) = 0;  // file offset at which the next window will be mapped

  // The free ranges of all windows, indexed by offset and by size.
  std::map<std::uint64_t, std::size_t> free_ GUARDED_BY(mutex_);
  std::set<std::pair<std::size_t, std::uint64_t>> free_by_size_ GUARDED_BY(mutex_);
};

// A contiguous range of a PageFile. One owner writes it from front to back. Readers may use the bytes already
// written, which never change, while the owner appends more.
class PageExtent final : public RefCounted {
 public:
  // Copies as many bytes as fit and returns a reference to the copy, which is empty if nothing fits.
  SharedBytes append(std::string_view bytes);
  std::size_t remaining_bytes() const { return capacity_ - size_; }
  // Releases the unused capacity. Call after the last append().
  void release_unused_capacity();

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

// Copies a response body into a PageFile as it arrives, reserving extents as needed.
class PageWriter {
 public:
  // `expected_bytes` is the size of the whole body, if known.
  PageWriter(std::shared_ptr<PageFile> file, std::uint64_t expected_bytes)
      : file_(std::move(file)), expected_bytes_(expected_bytes) {}
  ~PageWriter() {
    if (extent_) extent_->release_unused_capacity();
  }
  PageWriter(const PageWriter&) = delete;
  PageWriter& operator=(const PageWriter&) = delete;

  // Removes a prefix from `bytes` and returns its copy in the page file. If no space is available, returns
  // all of `bytes` uncopied.
  SharedBytes move_prefix_to_file(SharedBytes& bytes);

 private:
  const std::shared_ptr<PageFile> file_;
  const std::uint64_t expected_bytes_;
  std::uint64_t reserved_bytes_ = 0;
  Ref<PageExtent> extent_;
};

}  // namespace meridian
