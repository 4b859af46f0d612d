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
class BodyKeeper {
 public:
  // `on_room` is called after lags() was true: append more, or call finish() again.
  BodyKeeper(FetchScope& scope, std::function<void()> on_room);
  BodyKeeper(const BodyKeeper&) = delete;
  BodyKeeper& operator=(const BodyKeeper&) = delete;

  // --- before the head is published: where the body goes
  // Whether a tier may take a body of this size.
  bool fits(std::uint64_t body_bytes) const { return body_bytes <= most_bytes(); }
  // Stores the response under `key`; `is_partial`: it is a 206.
  void begin(std::string key, bool is_partial);
  // Whole slices that arrive go to an object that holds them; the response itself is not stored. False:
  // it has no strong validator, or no tier has room, and it is stored as before. `asked` is the request.
  bool begin_slices(FillHead& head, const http::RequestHead& asked);
  // False: no tier takes a body of its length after all, and it is not stored.
  bool reserve(const FillHead& head);
  bool is_storing() const { return storing_; }

  // --- the body
  void append(Slice bytes);
  // The disk has no room yet: no more should come.
  bool lags() const { return ssd_ && ssd_->lags(); }
  // The body is whole: stores it. False: not yet, the disk lags.
  bool finish();
  // The body will not be whole, for this reason. The bytes received so far are kept, where slices of the body
  // can be fetched later.
  void break_off(http::NotStored reason);
  // The fetch is over.
  void close();
  // A response that is not stored may still be shared: slow readers take memory while there is room.
  void share_unstored(SlowReaderBudget::For readers);

 private:
  std::uint64_t most_bytes() const;
  bool fits_ram(std::uint64_t body_bytes) const;
  bool on_ssd() const { return ssd_ && ssd_->is_open(); }
  bool begin_ssd(const FillHead& head);
  bool move_to_ssd();
  void on_disk_moved(bool has_room);
  void append_in_pages(Slice bytes);
  void append_to_slices(const Slice& bytes);
  void end_storing();
  void drop(http::NotStored reason);
  void store();
  void store_part(std::vector<Slice> body);
  void put(Ref<Object> object);
  // Whether a client's request has stored another response while this prefetch ran.
  bool is_late(const Object& object) const;
  void finish_ssd(SsdFill::Write written);
  void keep_what_came();

  FetchScope& scope_;
  const std::function<void()> on_room_;
  FillMemory memory_;
  std::string key_;
  bool storing_ = false;
  bool partial_ = false;
  bool whole_ = false;  // all of the body has come
  bool closed_ = false;
  std::optional<PageWriter> pages_;  // of a body in RAM that is not small
  std::unique_ptr<SsdBody> ssd_;     // of a body that is too large for RAM
  std::optional<SliceTee> slices_;
};

}  // namespace meridian::edge
