#pragma once

#include <memory>
#include <vector>

namespace meridian::control {

// A copy-on-write queue that grows at the back and shrinks at the front. Copies are cheap because they share
// the elements in chunks. Copy only a list that no longer changes (a published state); the copy may then be
// modified on one thread.
template <class T>
class CowList {
 public:
  static constexpr std::size_t kChunk = 256;

  CowList() = default;
  CowList(const CowList& other) : chunks_(other.chunks_), begin_(other.begin_), size_(other.size_) {}
  CowList& operator=(const CowList& other) { return *this = CowList(other); }
  CowList(CowList&&) noexcept = default;
  CowList& operator=(CowList&&) noexcept = default;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const T& operator[](std::size_t i) const {
    return (*chunks_[(begin_ + i) / kChunk])[(begin_ + i) % kChunk];
  }
  const T& front() const { return (*this)[0]; }
  const T& back() const { return (*this)[size_ - 1]; }

  void push_back(T value) {
    const std::size_t at = (begin_ + size_) % kChunk;
    if (at == 0) {
      chunks_.push_back(std::make_shared<std::vector<T>>());
      chunks_.back()->reserve(kChunk);
      owns_last_ = true;
    } else if (!owns_last_) {
      // Clone the last chunk first: another copy may share it, and another thread may be reading it.
      auto mine = std::make_shared<std::vector<T>>();
      mine->reserve(kChunk);
      mine->assign(chunks_.back()->begin(), chunks_.back()->begin() + static_cast<std::ptrdiff_t>(at));
      chunks_.back() = std::move(mine);
      owns_last_ = true;
    }
    chunks_.back()->push_back(std::move(value));
    ++size_;
  }
  void pop_front() {
    ++begin_, --size_;
    if (begin_ < kChunk) return;
    chunks_.erase(chunks_.begin());
    begin_ = 0;
  }

 private:
  std::vector<std::shared_ptr<std::vector<T>>> chunks_;
  std::size_t begin_ = 0;  // offset of the first element in the first chunk
  std::size_t size_ = 0;
  bool owns_last_ = false;  // true if the last chunk was allocated by this copy and is not shared
};

}  // namespace meridian::control
