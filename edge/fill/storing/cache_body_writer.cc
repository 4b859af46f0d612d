#include "edge/fill/storing/cache_body_writer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "edge/encodings/variant_headers.h"
#include "edge/fill/storing/sliced_object.h"
#include "edge/fill/storing/stored_part.h"
#include "edge/store/slice_plan.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/http/caching/range.h"

namespace meridian::edge {

namespace {
// Returns the header lines to store in the cache.
const std::string& stored_lines(const FillHead& head) {
  return head.stored_block.empty() ? head.block : head.stored_block;
}

}  // namespace

CacheBodyWriter::CacheBodyWriter(FetchContext& scope, std::function<void()> on_writable)
    : scope_(scope), on_writable_(std::move(on_writable)), memory_(scope) {}

std::uint64_t CacheBodyWriter::max_storable_bytes() const {
  const std::uint64_t site_limit = scope_.site().config.cache.max_object_bytes;
  const TieredStore& store = scope_.context.store();
  const std::uint64_t most =
      partial_ && !has_whole_range_ ? store.max_object_bytes() : store.max_body_bytes();
  return site_limit == 0 ? most : std::min(most, site_limit);
}

bool CacheBodyWriter::fits_ram(std::uint64_t body_bytes) const {
  return body_bytes <= scope_.context.store().max_object_bytes();
}

void CacheBodyWriter::begin_storing(std::string key, bool is_partial) {
  key_ = std::move(key);
  partial_ = is_partial;
  storing_ = true;
  scope_.context.counters().adjust_gauge(stats::kFillsRunning, +1);
}

void CacheBodyWriter::mark_as_not_storing() {
  storing_ = false;
  scope_.context.counters().adjust_gauge(stats::kFillsRunning, -1);
}

void CacheBodyWriter::choose_partial_storage(FillHead& head, const http::RequestHead& request,
                                             bool may_slice) {
  const representation::Representation sent = head.representation();
  // The response to If-Range may lack headers of the 200 (RFC 9110 section 15.3.7).
  has_whole_range_ = sent.part && sent.length == head.length && sent.part->size() == head.length &&
                     !(head.answers_range && request.fields.has(http::FieldId::kIfRange));
  if (!may_slice) return;
  slices_if_incomplete_ = has_whole_range_ && should_buffer_whole_body(head.length.value_or(0));
  if (slices_if_incomplete_ || !try_begin_slices(head, request)) return;
  head.stored = slices_.has_value();
  head.sliced = true;
  mark_as_not_storing();
}

// Players request even short videos and segments as "bytes=0-". Such a body is buffered like that of a 200,
// so that requests can join the fetch at any time, and no client's speed limits it.
bool CacheBodyWriter::should_buffer_whole_body(std::uint64_t length) const {
  constexpr std::uint64_t kMaxBytes = std::uint64_t{16} << 20U;
  const std::uint64_t buffered = scope_.context.buffered_fill_bytes().load(std::memory_order_relaxed);
  return !scope_.plan.stale && length <= kMaxBytes && fits_ram(length) &&
         buffered + length <= scope_.view->table->config().cache.fill_bytes / 2;
}

// Stores the head of a sliced object, and sets `slices_` if the 206 contains a complete slice. Returns false
// if there is no strong validator or no tier has capacity.
bool CacheBodyWriter::try_begin_slices(const FillHead& head, const http::RequestHead& request) {
  LoopContext& context = scope_.context;
  http::FieldList fields;
  http::parse_header_block(stored_lines(head), fields);
  const auto range = http::parse_content_range(fields.value(http::FieldId::kContentRange));
  const bool is_whole = range && (!head.length || *head.length == range->range.size());
  if (!is_whole || head.representation().strong_validator.empty() || !scope_.is_still_storable())
    return false;
  const std::uint64_t length = *range->complete_length;
  const Ref<const Object> object = begin_sliced_object(scope_, key_, head, fields, request, length);
  if (!object) return false;
  const ByteSpan part{range->range.first, range->range.last + 1};
  const SliceGrid grid(length, scope_.site().config.cache.slice_bytes,
                       TieredStore::get_ssd_object(*object).chunk_bytes);
  // Store slices from this response only if it has a Content-Length. Without one, a body that contradicts its
  // Content-Range is detected only at its end, which is never reached if the client disconnects early. The
  // slices can still be stored by later slice fetches, which check the size first.
  if (head.length && grid.has_whole_slice(part))
    slices_.emplace(context.store(), object, grid, part, head.meta,
                    [this] { return scope_.is_still_storable(); });
  return true;
}

// Stores the complete slices of a buffered 206 that has ended early. The missing slices are fetched on
// demand, first by the current readers.
void CacheBodyWriter::store_buffered_slices() {
  pages_.reset();
  if (!try_begin_slices(scope_.fill->head(), http::RequestHead()) || !slices_) return;
  // The bytes are copied, because the eviction of a slice must free its memory.
  for (const SharedBytes& piece : scope_.fill->body().retained_pieces())
    slices_->append(SharedBytes::copy_of(piece.view()));
  slices_.reset();
}

bool CacheBodyWriter::try_reserve_storage(const FillHead& head) {
  if (!storing_ || !head.length || head.no_body || fits_ram(*head.length) || try_begin_ssd_write(head))
    return true;
  mark_as_not_storing();
  return false;
}

// Starts writing the body to SSD. Returns false if the SSD tier does not accept it.
bool CacheBodyWriter::try_begin_ssd_write(const FillHead& head) {
  if ((partial_ && !has_whole_range_) || scope_.is_response_from_key_owner()) return false;
  ObjectMeta meta = head.meta;
  std::string lines = stored_lines(head);
  if (partial_) {
    http::FieldList fields;
    http::parse_header_block(stored_lines(head), fields);
    lines = representation::lines_of_whole_response(fields);
    meta.status = 200;
    meta.flags = static_cast<std::uint16_t>(meta.flags & ~http::kStoredPartial);
  }
  const std::string encoded_head =
      encode_stored_head(lines, head.edge_fields, scope_.context.edge_name(), meta);
  // Collapsed requests show the admission policy that the body is requested more than once.
  const bool is_reused = scope_.fill->body().total_readers_joined() > 1;
  std::unique_ptr<SsdFill> fill =
      scope_.context.store().begin_ssd_fill(key_, meta, encoded_head, head.length, is_reused);
  if (!fill) return false;
  ssd_ = std::make_unique<SsdBodyWriter>(scope_, std::move(fill),
                                         [this](bool has_capacity) { on_ssd_progress(has_capacity); });
  return true;
}

// Moves a body of unknown length to SSD when it outgrows RAM, including the bytes received so far.
bool CacheBodyWriter::try_move_body_to_ssd() {
  if (!try_begin_ssd_write(scope_.fill->head())) return false;
  pages_.reset();
  for (SharedBytes& piece : scope_.fill->body().retained_pieces()) {
    if (ssd_->append(std::move(piece))) continue;
    ssd_->close();
    return false;
  }
  memory_.release();
  return true;
}

void CacheBodyWriter::append(SharedBytes bytes) {
  Fill& fill = *scope_.fill;
  if (slices_) append_to_slices(bytes);
  if (storing_) {
    const std::uint64_t produced = fill.body().size() + bytes.size;
    const bool has_capacity =
        fits_in_cache(produced) && (is_writing_to_ssd() || fits_ram(produced) || try_move_body_to_ssd());
    if (!has_capacity)
      stop_storing(http::NotStoredReason::kTooLarge);
    else if (is_writing_to_ssd() && !ssd_->append(bytes))
      stop_storing(http::NotStoredReason::kTierRefused);
    else if (!is_writing_to_ssd() && !memory_.try_grow(bytes.size))
      stop_storing(http::NotStoredReason::kFillsFull);
  }
  if (storing_ && !is_writing_to_ssd()) return append_via_page_file(std::move(bytes));
  fill.append(std::move(bytes));
}

// Appends the bytes to the body. A potentially large body is written to the PageFile, an in-memory file.
// Current and later clients can then be served from it with sendfile(), without copying.
void CacheBodyWriter::append_via_page_file(SharedBytes bytes) {
  Fill& fill = *scope_.fill;
  const std::shared_ptr<PageFile>& file = scope_.context.page_file();
  const std::optional<std::uint64_t>& length = fill.head().length;
  if (!pages_ && file && length.value_or(fill.body().size()) > Object::kInlineBody)
    pages_.emplace(file, length.value_or(0));
  if (!pages_) return fill.append(std::move(bytes));
  // Check `closed_`, because readers run inside append() and may end the fetch.
  while (bytes.size > 0 && !closed_) fill.append(pages_->move_prefix_to_file(bytes));
}

// Appends body bytes to the slices being stored. At most one slice is buffered here.
void CacheBodyWriter::append_to_slices(const SharedBytes& bytes) {
  // Stop storing slices if the body exceeds its declared length, because the data cannot be trusted.
  const std::uint64_t announced = scope_.fill->head().length.value_or(UINT64_MAX);
  const bool is_announced = scope_.fill->body().size() + bytes.size <= announced;
  if (is_announced && slices_->can_accept(bytes.size)) {
    slices_->append(bytes);
    if (memory_.try_resize(slices_->buffered_bytes())) return;
  }
  slices_.reset();
  memory_.release();
}

void CacheBodyWriter::on_ssd_progress(bool has_capacity) {
  if (closed_) return;
  // Retry the write that the SSD had no space for. The writer still holds those bytes, so an empty append()
  // is enough.
  const bool goes_on = has_capacity && (is_complete_ || ssd_->append({}));
  if (!goes_on) stop_storing(http::NotStoredReason::kTierRefused);
  on_writable_();
}

bool CacheBodyWriter::finish() {
  is_complete_ = true;
  if (!storing_) return true;
  if (!is_writing_to_ssd()) {
    store_in_ram();
    return true;
  }
  const SsdFill::WriteResult written = ssd_->commit();
  if (written == SsdFill::WriteResult::kFull) return false;
  on_ssd_commit_done(written);
  return true;
}

// Records the result of committing the body to SSD. Readers get the complete body even if the commit failed.
void CacheBodyWriter::on_ssd_commit_done(SsdFill::WriteResult written) {
  LoopContext& context = scope_.context;
  mark_as_not_storing();
  const bool stored = written == SsdFill::WriteResult::kDone;
  if (stored) {
    context.store().on_ssd_fill_committed(key_);
    // Check again, because an invalidation that raced with the commit may have missed the object.
    if (!scope_.is_still_storable()) context.store().remove(key_);
    context.counters().observe(stats::kObjectSize, static_cast<std::int64_t>(scope_.fill->body().size()));
  } else {
    scope_.record_not_stored_reason(!ssd_->was_purged_meanwhile()   ? http::NotStoredReason::kTierRefused
                                    : scope_.was_purged_meanwhile() ? http::NotStoredReason::kPurged
                                                                    : http::NotStoredReason::kInvalidated);
  }
  context.counters().add(stats::kFills, stored ? stats::FillEnd::kStored : stats::FillEnd::kNotStored);
}

void CacheBodyWriter::abandon_incomplete_body(http::NotStoredReason reason) {
  if (!storing_) return;
  if (is_writing_to_ssd()) store_received_slices();
  if (slices_if_incomplete_) store_buffered_slices();
  stop_storing(reason);
}

// Stores the part of a truncated response that reached SSD as a sliced object. The missing slices are fetched
// on demand, first by the current readers.
void CacheBodyWriter::store_received_slices() {
  LoopContext& context = scope_.context;
  const FillHead& head = scope_.fill->head();
  if (scope_.site().config.cache.slice_bytes == 0 || head.status != 200 || !head.length) return;
  if (head.representation().strong_validator.empty() || !scope_.is_still_storable()) return;
  const Ref<const DetachedBody> body = ssd_->publish_partial_body();
  if (!body) return;
  ObjectMeta meta = head.meta;
  const std::string encoded_head =
      encode_stored_head(stored_lines(head), head.edge_fields, context.edge_name(), meta);
  context.store().on_ssd_fill_committed(key_);
  context.store().put_head_without_body(
      Object::make_with_detached_body(key_, meta, encoded_head, *head.length, body),
      [this] { return scope_.is_still_storable(); });
  if (!scope_.is_still_storable()) context.store().remove(key_);
}

void CacheBodyWriter::stop_storing(http::NotStoredReason reason) {
  stats::ThreadCounters& counters = scope_.context.counters();
  if (storing_) mark_as_not_storing();
  scope_.record_not_stored_reason(reason);
  if (reason == http::NotStoredReason::kTooLarge) counters.add(stats::kLimits, stats::Limit::kMaxObject);
  counters.add(stats::kFills, reason == http::NotStoredReason::kBroken      ? stats::FillEnd::kBroken
                              : reason == http::NotStoredReason::kAbandoned ? stats::FillEnd::kAbandoned
                                                                            : stats::FillEnd::kNotStored);
  memory_.release();
  scope_.close_to_new_requests();
  if (is_writing_to_ssd()) ssd_->close();
  share_uncached_response(SlowReaderBudget::Audience::kAll);
}

// Returns the method by which a dropped reader can verify a refetch of the body.
FanoutBuffer::ResumeCheck CacheBodyWriter::resume_check() const {
  using enum FanoutBuffer::ResumeCheck;
  const representation::Representation sent = scope_.fill->head().representation();
  const bool is_part = scope_.fill->head().status == 206;
  if (!sent.strong_validator.empty() && (!is_part || sent.length)) return kValidator;
  return is_part || sent.is_coded_by_edge ? kNone : kDigest;
}

void CacheBodyWriter::share_uncached_response(SlowReaderBudget::Audience readers) {
  const std::uint64_t max_bytes = scope_.view->table->config().cache.fill_bytes / SlowReaderBudget::kShare;
  scope_.fill->body().stop_retaining(
      std::make_unique<SlowReaderBudget>(scope_.context.buffered_fill_bytes(), max_bytes, readers),
      resume_check());
}

bool CacheBodyWriter::try_share_with_waiting_requests() {
  if (scope_.fill->body().total_readers_joined() < 2 || resume_check() == FanoutBuffer::ResumeCheck::kNone)
    return false;
  scope_.close_to_new_requests();
  share_uncached_response(SlowReaderBudget::Audience::kAll);
  return true;
}

void CacheBodyWriter::close_and_release_memory() {
  closed_ = true;
  memory_.release();
}

void CacheBodyWriter::store_in_ram() {
  mark_as_not_storing();
  pages_.reset();
  std::vector<SharedBytes> body = scope_.fill->body().retained_pieces();
  const FillHead& head = scope_.fill->head();
  if (partial_) return head.status == 206 ? store_partial_response(std::move(body)) : store_head_response();
  scope_.context.counters().observe(stats::kObjectSize,
                                    static_cast<std::int64_t>(scope_.fill->body().size()));
  ObjectMeta meta = head.meta;
  scope_.limit_copy_from_peer(meta);
  const std::string encoded_head =
      encode_stored_head(stored_lines(head), head.edge_fields, scope_.context.edge_name(), meta);
  Ref<Object> object = Object::from_fetched_body(key_, meta, encoded_head, std::move(body));
  // Pass the new cache object to the requests that wait for a compressed response. They compress its body.
  if (scope_.site().is_compression_enabled) scope_.fill->set_stored_object(object);
  store_unless_invalidated(std::move(object));
}

// Merges a 206 with the range already stored, and stores a full response once nothing is missing.
void CacheBodyWriter::store_partial_response(std::vector<SharedBytes> body) {
  LoopContext& context = scope_.context;
  const FillHead& head = scope_.fill->head();
  http::FieldList fields;
  http::parse_header_block(stored_lines(head), fields);
  const auto range = http::parse_content_range(fields.value(http::FieldId::kContentRange));
  // Content-Range may be missing from the stored headers, because a directive such as private="Content-Range"
  // excludes it.
  if (!range || !range->has_range || range->range.size() != scope_.fill->body().size())
    return stop_storing(http::NotStoredReason::kContentRange);
  PartialBody part{*range, std::move(body)};
  std::string key;
  partial_response_key(key_, key);
  const Ref<const Object> old = context.store().find(hash_cache_key(key), key);
  ObjectMeta meta = head.meta;
  EdgeOnlyFields own = head.edge_fields;
  const bool is_alive =
      old && old->meta().site == meta.site && context.store().check_purges(*old).is_unpurged();
  if (is_alive && merge_partial_bodies(*old, fields, max_storable_bytes(), part)) {
    // The cached range and the new range are now one object. A purge of either range must invalidate it. So
    // keep the older of their purge sequence numbers (`fill_seq`), and the purge tags of both.
    meta.fill_seq = std::min(meta.fill_seq, old->meta().fill_seq);
    merge_edge_only_fields(parse_edge_only_fields(*old), scope_.site().config.cache.tags_max, own);
  }

  std::string block = representation::lines_of_whole_response(fields);
  scope_.limit_copy_from_peer(meta);
  const http::ContentRange& held = part.range;
  if (held.complete_length && held.range.first == 0 && held.range.size() == *held.complete_length) {
    // The compressed copy is smaller, and has the tag that the origin will confirm.
    const Ref<const Object> whole = context.store().find(hash_cache_key(key_), key_);
    if (whole && context.store().check_purges(*whole).is_unpurged() &&
        is_concurrent_compressed_copy(*whole, head.representation(), meta.response_time_s))
      return context.counters().add(stats::kFills, stats::FillEnd::kNotStored);
    meta.status = 200;
    meta.flags = static_cast<std::uint16_t>(meta.flags & ~http::kStoredPartial);
    const std::string encoded_head = encode_stored_head(block, own, context.edge_name(), meta);
    store_unless_invalidated(Object::from_fetched_body(key_, meta, encoded_head, std::move(part.body)));
    context.store().remove(key);
    return;
  }
  if (!held.complete_length) return stop_storing(http::NotStoredReason::kContentRange);
  std::array<char, 70> buffer;
  http::append_field(block, "Content-Range",
                     http::format_content_range(held.range, *held.complete_length, buffer));
  store_part(meta, std::move(block), std::move(own), std::move(part.body));
}

// The response to HEAD is stored as a part without bytes, and keeps its Content-Length.
void CacheBodyWriter::store_head_response() {
  const FillHead& head = scope_.fill->head();
  ObjectMeta meta = head.meta;
  meta.flags |= http::kStoredPartial;
  scope_.limit_copy_from_peer(meta);
  std::string lines = stored_lines(head);
  if (head.length) http::append_field(lines, "Content-Length", std::to_string(*head.length));
  store_part(meta, std::move(lines), head.edge_fields, {});
}

void CacheBodyWriter::store_part(const ObjectMeta& meta, std::string lines, EdgeOnlyFields own,
                                 std::vector<SharedBytes> body) {
  std::string key;
  partial_response_key(key_, key);
  own.lines.clear();
  append_edge_only_fields(own, lines);
  store_unless_invalidated(Object::from_fetched_body(key, meta, lines, std::move(body)));
}

bool CacheBodyWriter::is_prefetch_superseded_in_cache(const Object& object) const {
  const FetchPlan& plan = scope_.plan;
  if (!plan.is_prefetch) return false;
  const TieredStore& store = scope_.context.store();
  return store.has_key_in_ram(object) && !(plan.stale && store.has_same_object_in_ram(*plan.stale));
}

// Stores the object unless its key was invalidated during the fetch.
//
// This is safe against a concurrent invalidation, which first increments the key's invalidation count and
// then removes the object. The count is checked again after the insert. So either that check sees the
// increment, or the invalidation finds and removes the object.
void CacheBodyWriter::store_unless_invalidated(Ref<Object> object) {
  LoopContext& context = scope_.context;
  if (object && scope_.is_response_from_key_owner()) object->mark_as_peer_replica();
  if (!object || !scope_.is_still_storable()) {
    scope_.record_not_stored_reason(!object                         ? http::NotStoredReason::kTooLarge
                                    : scope_.was_purged_meanwhile() ? http::NotStoredReason::kPurged
                                                                    : http::NotStoredReason::kInvalidated);
    context.counters().add(stats::kFills, stats::FillEnd::kNotStored);
    return;
  }
  // Let a prefetched uncompressed response overwrite a Vary index (a list of variants) under the same key,
  // because delta compression needs the uncompressed body. Such an index exists if compressed variants were
  // copied from another edge.
  Ref<const Object> list;
  if (scope_.plan.is_prefetch && scope_.site().is_compression_enabled)
    list = context.store().find(object->key_hash(), object->key());
  if (list && (list->meta().flags & kObjectVaryIndex) == 0) list.reset();
  const bool stored = context.store().put_if_still_valid(object, [&] {
    return scope_.is_still_storable() && (!is_prefetch_superseded_in_cache(*object) ||
                                          (list && context.store().has_same_object_in_ram(*list)));
  });
  if (stored) context.record_cache_access(object->key_hash(), *object);
  context.counters().add(stats::kFills, stored ? stats::FillEnd::kStored : stats::FillEnd::kNotStored);
}

}  // namespace meridian::edge
