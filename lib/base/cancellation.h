#pragma once

#include <atomic>
#include <memory>
#include <utility>

namespace meridian {

// Lets a deferred callback check whether it was cancelled, for example because its owner was destroyed. May
// be copied to any thread and may outlive its CancellationSource. A token does not keep the owner alive, so
// access the owner only on the thread that destroys it.
class CancellationToken {
 public:
  bool is_cancelled() const { return is_cancelled_->load(std::memory_order_acquire); }

 private:
  friend class CancellationSource;
  explicit CancellationToken(std::shared_ptr<const std::atomic<bool>> is_cancelled)
      : is_cancelled_(std::move(is_cancelled)) {}

  std::shared_ptr<const std::atomic<bool>> is_cancelled_;
};

// Issues tokens and cancels them, at the latest when it is destroyed. Thread-safe except for
// cancel_and_reset(). Construction allocates, so per-request objects hold a std::optional and emplace it when
// they start to wait. To detect destruction during a synchronous callback without allocating, use
// DestructionGuard.
class CancellationSource {
 public:
  CancellationSource() = default;
  ~CancellationSource() { cancel(); }
  CancellationSource(const CancellationSource&) = delete;
  CancellationSource& operator=(const CancellationSource&) = delete;

  CancellationToken token() const { return CancellationToken(is_cancelled_); }
  bool is_cancelled() const { return is_cancelled_->load(std::memory_order_acquire); }
  // Also cancels the tokens that are issued later, until cancel_and_reset().
  void cancel() { is_cancelled_->store(true, std::memory_order_release); }
  // Cancels the tokens issued so far. Later tokens are valid.
  void cancel_and_reset() {
    cancel();
    is_cancelled_ = std::make_shared<std::atomic<bool>>(false);
  }

 private:
  std::shared_ptr<std::atomic<bool>> is_cancelled_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace meridian
