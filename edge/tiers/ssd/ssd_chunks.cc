#include <algorithm>
#include <utility>
#include <vector>

#include "edge/tiers/ssd/ssd_tier.h"

// Large bodies that are filled chunk by chunk, in any order, and can be served before they are complete.
namespace meridian {

using ssd::SegmentLog;

std::shared_ptr<const SsdChunkedObject> SsdTier::prepare_chunked_object(std::string_view key,
                                                                        const ObjectMeta& meta,
                                                                        std::string_view head,
                                                                        std::uint64_t length) {
  if (!is_within_size_limits(key, head, length)) {
    ssd::increment_counter(counters_.refused_too_large);
    return nullptr;
  }
  if (health_.state() != ssd::DiskHealth::State::kOk) {
    ssd::increment_counter(counters_.shed_writes);
    return nullptr;
  }
  return std::make_shared<const SsdChunkedObject>(SsdChunkedObject{std::string(key), hash_cache_key(key),
                                                                   allocate_fill_id(), meta,
                                                                   std::string(head), length, chunk_bytes()});
}

bool SsdTier::publish_chunked_object(const SsdChunkedObject& object, const StillValid& still_valid) {
  const SegmentLog::AppendResult put = put_head_record(object, still_valid);
  if (put != SegmentLog::AppendResult::kDone) {
    if (put != SegmentLog::AppendResult::kSuperseded) ssd::increment_counter(counters_.shed_writes);
    return false;
  }
  ssd::increment_counter(counters_.inserts);
  charge_write_budget(object.key.size() + object.head.size());
  return true;
}

std::shared_ptr<const SsdChunkedObject> SsdTier::begin_chunked_object(std::string_view key,
                                                                      const ObjectMeta& meta,
                                                                      std::string_view head,
                                                                      std::uint64_t length) {
  std::shared_ptr<const SsdChunkedObject> object = prepare_chunked_object(key, meta, head, length);
  if (object && !publish_chunked_object(*object)) object.reset();
  return object;
}

bool SsdTier::put_chunk(const SsdChunkedObject& object, std::uint64_t chunk,
                        std::span<const SharedBytes> bytes) {
  std::uint64_t size = 0;
  for (const SharedBytes& slice : bytes) size += slice.size;
  if (chunk >= object.chunk_count() || size != object.chunk_size_at(chunk)) return false;
  if (put_chunk_record(object, chunk, bytes, size) == SegmentLog::AppendResult::kDone) {
    charge_write_budget(size);
    return true;
  }
  ssd::increment_counter(counters_.shed_writes);
  return false;
}

namespace {

bool has_whole_chunks(const SsdChunkedObject& object, std::uint64_t begin, std::uint64_t bytes) {
  const std::uint64_t end = begin + bytes;
  return bytes > 0 && begin % object.chunk_bytes == 0 && end <= object.length &&
         (end % object.chunk_bytes == 0 || end == object.length);
}

// Removes the first `bytes` from `body` and returns them.
std::vector<SharedBytes> consume_front(std::span<const SharedBytes>& body, std::uint64_t& taken_of_first,
                                       std::uint64_t bytes) {
  std::vector<SharedBytes> front;
  while (bytes > 0) {
    const SharedBytes& piece = body.front();
    const std::uint64_t part = std::min<std::uint64_t>(piece.size - taken_of_first, bytes);
    front.push_back(piece.subrange(taken_of_first, part));
    taken_of_first += part;
    bytes -= part;
    if (taken_of_first < piece.size) break;
    body = body.subspan(1);
    taken_of_first = 0;
  }
  return front;
}

}  // namespace

bool SsdTier::put_chunks_if_admitted(const SsdChunkedObject& object, std::uint64_t begin,
                                     std::span<const SharedBytes> body, std::uint64_t unit, bool reused) {
  const std::uint64_t bytes = total_size(body);
  if (!has_whole_chunks(object, begin, bytes)) return false;
  if (!admit_write(unit, bytes, reused)) {
    ssd::increment_counter(counters_.refused_by_policy);
    return false;
  }
  return put_chunks(object, begin, body);
}

bool SsdTier::put_chunks(const SsdChunkedObject& object, std::uint64_t begin,
                         std::span<const SharedBytes> body) {
  const std::uint64_t bytes = total_size(body);
  if (!has_whole_chunks(object, begin, bytes)) return false;
  const std::uint64_t end = begin + bytes;
  std::uint64_t taken_of_first = 0;
  for (std::uint64_t chunk = begin / object.chunk_bytes; chunk * object.chunk_bytes < end; ++chunk) {
    const std::uint64_t size = object.chunk_size_at(chunk);
    const std::vector<SharedBytes> pieces = consume_front(body, taken_of_first, size);
    if (put_chunk_record(object, chunk, pieces, size) != SegmentLog::AppendResult::kDone) {
      ssd::increment_counter(counters_.shed_writes);
      return false;
    }
  }
  return true;
}

}  // namespace meridian
