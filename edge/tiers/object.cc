#include "edge/tiers/object.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <new>
#include <vector>

#include "lib/base/allocation_meter.h"
#include "lib/base/check.h"
#include "lib/base/hash.h"

namespace meridian {

static_assert(sizeof(Object) == 72, "every stored object pays for each byte of this");
static_assert(alignof(SharedBytes) <= alignof(Object));

namespace {

// An alias fills whole cache lines, so that it shares none with the data of another thread.
constexpr std::size_t kAliasAlignment = 64;
constexpr std::size_t kAliasBytes = 2 * kAliasAlignment;
static_assert(sizeof(Object) + sizeof(void*) <= kAliasBytes);
// A piece that references an alias keeps the whole body alive, and file_location() searches all pieces. So
// the pieces of a body beyond these limits reference their own blocks.
constexpr std::uint64_t kMaxAliasedBodyBytes = 16U << 20U;
constexpr std::size_t kMaxAliasedPieces = 64;

char* append(char* to, std::string_view bytes) {
  if (!bytes.empty()) std::memcpy(to, bytes.data(), bytes.size());
  return to + bytes.size();
}

bool storable(std::string_view key, std::string_view head) {
  return key.size() <= Object::kMaxKey && head.size() <= Object::kMaxHead;
}

void* allocate(std::size_t size) {
  AllocationMeter::charge(size);
  void* memory = std::malloc(size);
  CHECK(memory != nullptr);
  return memory;
}

// Returns the total size of the distinct blocks that the buffers keep alive.
std::size_t block_bytes(std::span<const SharedBytes> body) {
  if (body.size() == 1) return body[0].owner ? body[0].owner->footprint_bytes() : 0;
  std::vector<const RefCounted*> owners;
  owners.reserve(body.size());
  for (const SharedBytes& slice : body) {
    if (slice.owner) owners.push_back(slice.owner.get());
  }
  std::sort(owners.begin(), owners.end());
  owners.erase(std::unique(owners.begin(), owners.end()), owners.end());
  std::size_t bytes = 0;
  for (const RefCounted* owner : owners) bytes += owner->footprint_bytes();
  return bytes;
}

}  // namespace

std::uint64_t hash_cache_key(std::string_view key) { return hash_bytes(key); }

std::uint64_t Object::key_hash() const { return hash_cache_key(key()); }

char* Object::write_key_and_head(std::string_view key, std::string_view head) {
  return append(append(const_cast<char*>(key_and_head_data()), key), head);
}

Ref<Object> Object::make(std::string_view key, const ObjectMeta& meta, std::string_view head,
                         std::span<const SharedBytes> body) {
  if (!storable(key, head)) return {};
  const std::uint64_t size = total_size(body);
  void* memory = allocate(sizeof(Object) + key.size() + head.size() + size);
  Ref<Object> object = Ref<Object>::adopt(new (memory) Object(key, meta, head.size(), size, false));
  char* to = object->write_key_and_head(key, head);
  for (const SharedBytes& slice : body) to = append(to, slice.view());
  return object;
}

Ref<Object> Object::make_large(std::string_view key, const ObjectMeta& meta, std::string_view head,
                               std::span<const SharedBytes> body) {
  if (!storable(key, head)) return {};
  const std::size_t list = sizeof(LargeBodyHeader) + body.size() * sizeof(SharedBytes);
  char* memory = static_cast<char*>(allocate(sizeof(Object) + list + key.size() + head.size()));
  Ref<Object> object =
      Ref<Object>::adopt(new (memory) Object(key, meta, head.size(), total_size(body), true));
  new (memory + sizeof(Object)) LargeBodyHeader{body.size(), block_bytes(body)};
  char* to = memory + sizeof(Object) + sizeof(LargeBodyHeader);
  for (const SharedBytes& slice : body) to = reinterpret_cast<char*>(new (to) SharedBytes(slice) + 1);
  object->write_key_and_head(key, head);
  return object;
}

Ref<Object> Object::make_with_detached_body(std::string_view key, const ObjectMeta& meta,
                                            std::string_view head, std::uint64_t body_size,
                                            Ref<const RefCounted> body) {
  const SharedBytes place{std::move(body), nullptr, 0};
  Ref<Object> object = make_large(key, meta, head, {&place, 1});
  if (!object) return object;
  object->packed_ |= body_size << kBodyShift;
  object->mark_stored_in_cold_tier();
  return object;
}

Ref<Object> Object::make_unbound_alias() {
  char* const memory = static_cast<char*>(std::aligned_alloc(kAliasAlignment, kAliasBytes));
  CHECK(memory != nullptr);
  return Ref<Object>::adopt(new (memory) Object({}, {}, 0, 0, false));
}

void Object::bind_alias(Ref<const Object> object) {
  DCHECK(has_one_ref());
  if (is_alias()) alias_target()->unref();
  packed_ = 0;
  if (!object) return;
  DCHECK(!object->is_alias());
  packed_ = object->packed_ | kAliasBit;
  meta_ = object->meta_;
  head_and_flags_.store(static_cast<std::uint32_t>(object->head_size()) << kHeadShift,
                        std::memory_order_relaxed);
  set_purge_index_version_checked(object->purge_index_version_checked());
  *reinterpret_cast<const Object**>(this + 1) = object.release();
}

const RefCounted* Object::detached_body() const {
  if (!is_large() || large_body_header().count != 1 || body_buffers()[0].data != nullptr) return nullptr;
  return body_buffers()[0].owner.get();
}

SharedBytes Object::body_piece(std::size_t index) const {
  DCHECK(index < body_piece_count());
  if (is_large()) return body_buffers()[index];
  const std::string_view body = inline_body();
  return {Ref<const RefCounted>::add_ref_and_wrap(&original()), body.data(), body.size()};
}

SharedBytes Object::transient_body_piece(std::size_t index) const {
  if (!is_alias() || body_size() > kMaxAliasedBodyBytes || body_piece_count() > kMaxAliasedPieces)
    return body_piece(index);
  const std::string_view piece = is_large() ? body_buffers()[index].view() : inline_body();
  return {Ref<const RefCounted>::add_ref_and_wrap(this), piece.data(), piece.size()};
}

FileLocation Object::file_location(const char* data) const noexcept {
  if (!is_large()) return {};
  const std::less<> is_before;
  for (const SharedBytes& piece : std::span(body_buffers(), large_body_header().count)) {
    if (piece.owner && !is_before(data, piece.data) && is_before(data, piece.data + piece.size))
      return piece.owner->file_location(data);
  }
  return {};
}

std::string_view Object::inline_body() const {
  if (is_large()) return {};
  return {key_and_head_data() + key_size() + head_size(), body_size()};
}

Ref<Object> Object::with_new_head(const ObjectMeta& meta, std::string_view head) const {
  if (detached_body() != nullptr)
    return make_with_detached_body(key(), meta, head, body_size(), body_buffers()[0].owner);
  if (is_large()) return make_large(key(), meta, head, {body_buffers(), large_body_header().count});
  const SharedBytes body = SharedBytes::from_static(inline_body());
  return make(key(), meta, head, {&body, 1});
}

std::size_t Object::footprint_bytes() const noexcept {
  return malloc_footprint_bytes(&original()) + (is_large() ? large_body_header().block_bytes : 0);
}

void Object::destroy() const noexcept {
  auto* self = const_cast<Object*>(this);
  if (is_alias())
    alias_target()->unref();
  else if (is_large())
    std::destroy_n(const_cast<SharedBytes*>(body_buffers()), large_body_header().count);
  self->~Object();
  std::free(self);
}

}  // namespace meridian
