#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/fill/fetch_scope.h"
#include "edge/fill/fill_memory.h"
#include "edge/fill/slow_reader_budget.h"
#include "edge/fill/ssd_body.h"
#include "edge/store/slice_tee.h"
#include "edge/tiers/object.h"
#include "lib/base/bytes.h"
#include "lib/base/page_file.h"
#include "lib/http/storability.h"

namespace meridian::edge {

// Passes a response's body on to the readers of its fill, and collects what the cache will store: in RAM
// until the body is whole, on SSD as it arrives, or slice by slice. On one loop.
class CacheBodyWriter {
 public:
  // `on_room` is called after lags() was true: append more, or call finish() again.
  CacheBodyWriter(FetchScope& scope, std::function<void()> on_writable);
  CacheBodyWriter(const CacheBodyWriter&) = delete;
  CacheBodyWriter& operator=(const CacheBodyWriter&) = delete;

  // --- before the head is published: where the body goes
  // Whether a tier may take a body of this size.
  bool fits_in_cache(std::uint64_t body_bytes) const { return body_bytes <= max_storable_bytes(); }
  // Stores the response under `key`; `is_partial`: it is a 206.
  void begin_storing(std::string key, bool is_partial);
  // Whole slices that arrive go to an object that holds them; the response itself is not stored. False:
  // it has no strong validator, or no tier has room, and it is stored as before. `asked` is the request.
  bool begin_slices(FillHead& head, const http::RequestHead& request);
  // False: no tier takes a body of its length after all, and it is not stored.
  bool reserve(const FillHead& head);
  bool is_storing() const { return storing_; }

  // --- the body
  void append(SharedBytes bytes);
  // The disk has no room yet: no more should come.
  bool is_ssd_backlogged() const { return ssd_ && ssd_->is_backlogged(); }
  // The body is whole: stores it. False: not yet, the disk lags.
  bool finish();
  // The body will not be whole, for this reason. The bytes received so far are kept, where slices of the body
  // can be fetched later.
  void abandon_incomplete(http::NotStoredReason reason);
  // The fetch is over.
  void close();
  // A response that is not stored may still be shared: slow readers take memory while there is room.
  void share_unstored(SlowReaderBudget::Audience readers);

 private:
  std::uint64_t max_storable_bytes() const;
  bool fits_ram(std::uint64_t body_bytes) const;
  bool on_ssd() const { return ssd_ && ssd_->is_open(); }
  bool begin_ssd(const FillHead& head);
  bool move_to_ssd();
  void on_ssd_progress(bool has_capacity);
  void append_in_pages(SharedBytes bytes);
  void append_to_slices(const SharedBytes& bytes);
  void end_storing();
  void stop_storing(http::NotStoredReason reason);
  void store_in_ram();
  void store_part(std::vector<SharedBytes> body);
  void insert_if_valid(Ref<Object> object);
  // Whether a client's request has stored another response while this prefetch ran.
  bool is_prefetch_superseded(const Object& object) const;
  void finish_ssd(SsdFill::WriteResult written);
  void store_received_slices();

  FetchScope& scope_;
  const std::function<void()> on_writable_;
  FillMemoryReservation memory_;
  std::string key_;
  bool storing_ = false;
  bool partial_ = false;
  bool is_complete_ = false;  // all of the body has come
  bool closed_ = false;
  std::optional<PageWriter> pages_;     // of a body in RAM that is not small
  std::unique_ptr<SsdBodyWriter> ssd_;  // of a body that is too large for RAM
  std::optional<SliceTee> slices_;
};

}  // namespace meridian::edge
