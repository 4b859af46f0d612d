#include "edge/upgrade/ssd_handover.h"

#include <utility>

namespace meridian::edge {
namespace {

// A disk that needs longer keeps the new process from serving: that one goes without the tier then.
constexpr std::int64_t kDiskPatienceMs = 10'000;
constexpr std::int64_t kSsdRetryMs = 25;

}  // namespace

SsdHandover::SsdHandover(EventLoop& loop, ColdTiers& cold, SsdCopier& copier)
    : loop_(loop),
      cold_(cold),
      copier_(copier),
      patience_(loop, [this] { answer(false); }),
      retry_(loop, [this] { try_to_take_back(); }) {}

SsdHandover::~SsdHandover() {
  *self_ = nullptr;
  removals().end();
  if (writer_.joinable()) writer_.join();
}

void SsdHandover::release(std::int64_t copy_ms, std::function<void(bool)> done) {
  if (state_ != State::kOurs) {
    // Another successor has failed a moment ago.
    taken_back_ = [this, copy_ms, done = std::move(done)] { release(copy_ms, done); };
    return;
  }
  released_ = std::move(done);
  is_wanted_ = true;
  if (cold_.ssd() == nullptr) {
    loop_.post([self = self_] {
      if (*self != nullptr) (*self)->answer(false);
    });
    return;
  }
  state_ = State::kCopying;
  copier_.drain(copy_ms, [this] { write_out(); });
}

// Tells the other process what becomes of the tier, unless that is known.
void SsdHandover::answer(bool is_released) {
  patience_.cancel();
  is_wanted_ = is_released;
  if (released_) std::exchange(released_, nullptr)(is_released);
}

void SsdHandover::write_out() {
  if (!is_wanted_) return go_on();
  state_ = State::kReleasing;
  patience_.arm(kDiskPatienceMs);
  // Before the log ends: what is removed from here on reaches the log, or the other process, or both.
  removals().begin([&loop = loop_, self = self_] {
    loop.post([self] {
      if (*self != nullptr && (*self)->removed_) (*self)->removed_();
    });
  });
  writer_ = std::thread([&loop = loop_, self = self_, ssd = cold_.ssd()] {
    loop.post([self, is_written = ssd->stop_writing()] {
      if (*self != nullptr) (*self)->on_written(is_written);
    });
  });
}

void SsdHandover::on_written(bool is_written) {
  writer_.join();
  if (!is_written) {
    go_on();
    return answer(false);
  }
  state_ = State::kReleased;
  if (!is_wanted_) return try_to_take_back();
  cold_.ssd()->release_file();
  answer(true);
}

void SsdHandover::take_back(std::function<void()> done) {
  patience_.cancel();
  released_ = nullptr;
  is_wanted_ = false;
  taken_back_ = std::move(done);
  if (state_ == State::kReleased) return try_to_take_back();
  if (state_ == State::kOurs) go_on();
}

void SsdHandover::try_to_take_back() {
  if (!cold_.ssd()->take_back()) return retry_.arm(kSsdRetryMs);
  go_on();
}

void SsdHandover::go_on() {
  if (std::exchange(state_, State::kOurs) != State::kOurs) copier_.resume();
  removals().end();
  if (taken_back_) std::exchange(taken_back_, nullptr)();
}

}  // namespace meridian::edge
