#include <algorithm>
#include <cstring>
#include <vector>

#include "edge/tiers/object.h"

// Converts a body read from an origin into its stored form. A read block is retained only if the body fills
// most of it; otherwise the object would pin unrelated memory (framing, the next response, unused capacity).

namespace meridian {
namespace {

// The object references a read buffer, instead of copying from it, only if at most 1/kWasteShare of the
// buffer is not part of this body.
constexpr std::size_t kWasteShare = 8;
// Copied parts go into blocks of at most this size, so that no single allocation has to be huge.
constexpr std::size_t kCopyBlock = 256 * 1024;

// A body whose buffers are on average shorter than this is copied, because the list of references would cost
// too much.
constexpr std::size_t kMinSlice = 1024;

bool worth_keeping(const RefCounted* owner, std::size_t used, std::size_t slices) {
  if (owner == nullptr) return true;
  if (used / slices < kMinSlice) return false;
  const std::size_t footprint = owner->footprint_bytes();
  return used >= footprint - footprint / kWasteShare;
}

class BodyPacker {
 public:
  explicit BodyPacker(std::span<const SharedBytes> body) {
    while (!body.empty()) body = body.subspan(consume_block_run(body));
    copy_pending();
  }
  std::vector<SharedBytes> packed;

 private:
  // Processes one run of buffers that share a block. Returns the number of buffers consumed.
  std::size_t consume_block_run(std::span<const SharedBytes> body) {
    const RefCounted* owner = body[0].owner.get();
    std::size_t count = 0;
    std::size_t used = 0;
    for (; count < body.size() && body[count].owner.get() == owner; ++count) used += body[count].size;
    if (used == 0) return count;
    if (worth_keeping(owner, used, count)) {
      copy_pending();
      for (const SharedBytes& slice : body.first(count)) retain_buffer(slice);
    } else {
      for (const SharedBytes& slice : body.first(count)) queue_for_copy(slice.view());
    }
    return count;
  }

  void retain_buffer(const SharedBytes& slice) {
    if (slice.size == 0) return;
    const bool adjoins = !packed.empty() && packed.back().owner.get() == slice.owner.get() &&
                         packed.back().data + packed.back().size == slice.data;
    if (adjoins) {
      packed.back().size += slice.size;
    } else {
      packed.push_back(slice);
    }
  }

  void queue_for_copy(std::string_view bytes) {
    while (!bytes.empty()) {
      const std::size_t part = std::min(bytes.size(), kCopyBlock - pending_bytes_);
      pending_.push_back(bytes.substr(0, part));
      pending_bytes_ += part;
      bytes.remove_prefix(part);
      if (pending_bytes_ == kCopyBlock) copy_pending();
    }
  }

  void copy_pending() {
    if (pending_.empty()) return;
    Ref<RefCountedBuffer> block = RefCountedBuffer::allocate(pending_bytes_);
    char* to = block->data();
    for (const std::string_view bytes : pending_) {
      std::memcpy(to, bytes.data(), bytes.size());
      to += bytes.size();
    }
    const char* data = block->data();
    packed.push_back({std::move(block), data, pending_bytes_});
    pending_.clear();
    pending_bytes_ = 0;
  }

  std::vector<std::string_view> pending_;  // adjacent body parts to be copied into one new block
  std::size_t pending_bytes_ = 0;
};

}  // namespace

Ref<Object> Object::from_fetched_body(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                      std::span<const SharedBytes> body) {
  std::uint64_t size = 0;
  for (const SharedBytes& slice : body) size += slice.size;
  if (size <= kInlineBody) return make(key, meta, head, body);
  return make_large(key, meta, head, BodyPacker(body).packed);
}

}  // namespace meridian
