#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "edge/fill/fetch_scope.h"
#include "edge/store/store.h"
#include "edge/tiers/ssd/ssd_fill.h"
#include "lib/base/bytes.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// A body that is too large for RAM, on its way from the origin to SSD. Memory holds a window of it. Readers
// that are slower than the window read from the disk, so that no reader waits for another one.
class SsdBodyWriter {
 public:
  // `moved` is called when a disk that lags has room again (true), or when it is waited for no longer
  // (false).
  SsdBodyWriter(const FetchScope& scope, std::unique_ptr<SsdFill> ssd,
                std::function<void(bool)> on_wait_ended)
      : scope_(scope), ssd_(std::move(ssd)), on_wait_ended_(std::move(on_wait_ended)) {}
  SsdBodyWriter(const SsdBodyWriter&) = delete;
  SsdBodyWriter& operator=(const SsdBodyWriter&) = delete;

  // False: SSD does not take the body any more. An empty piece tries again what the disk had no room for.
  bool append(SharedBytes bytes);
  // The body is whole. kFull: to be called again when the disk has moved.
  SsdFill::WriteResult commit();
  // commit() has failed because of a purge or an invalidation.
  bool was_purged_meanwhile() const { return ssd_->was_superseded(); }
  // Makes the part received so far visible, although the rest will not come. Empty: not possible.
  Ref<const DetachedBody> publish_partial() {
    return body_ && ssd_->publish() ? body_ : Ref<const DetachedBody>();
  }
  // Drops the data that is not committed or published. Readers that have fallen behind have nothing left to
  // read from, and are cut.
  void close();
  bool is_open() const { return ssd_ != nullptr; }
  // The disk has no room yet: no more of the body should come.
  bool is_backlogged() const { return is_backlogged_; }

 private:
  void wait_for_disk();
  void check_disk_progress();

  const FetchScope& scope_;
  std::unique_ptr<SsdFill> ssd_;
  const std::function<void(bool)> on_wait_ended_;
  Ref<const DetachedBody> body_;  // where readers that fall behind find it; from the first chunk on
  bool is_backlogged_ = false;
  std::int64_t backlogged_since_ms_ = 0;
  std::optional<Timer> timer_;  // from the first lag on
};

}  // namespace meridian::edge
