#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "lib/net/event_loop.h"

namespace meridian::edge {

// A fetch that runs on its loop until it ends by itself, perhaps long after the request that started it.
class RunningFetch {
 public:
  // `began_seq`: see Fill::began_seq().
  explicit RunningFetch(std::uint64_t began_seq) : start_purge_seq_(began_seq) {}
  virtual ~RunningFetch() = default;
  RunningFetch(const RunningFetch&) = delete;
  RunningFetch& operator=(const RunningFetch&) = delete;

 private:
  friend class RunningFetches;
  const std::uint64_t start_purge_seq_;
  std::size_t index_ = 0;  // among those that run
};

// Owns the fetches that run on one loop. On that loop only.
class RunningFetches {
 public:
  // `ended` is called at the end of each turn in which a fetch has ended.
  RunningFetches(EventLoop& loop, std::function<void()> ended);
  RunningFetches(const RunningFetches&) = delete;
  RunningFetches& operator=(const RunningFetches&) = delete;

  template <class Fetch>
  Fetch& take_ownership(std::unique_ptr<Fetch> fetch) {
    Fetch& running = *fetch;
    add(std::move(fetch));
    return running;
  }
  // The fetch is over; it is destroyed at the end of the turn.
  void remove_finished(RunningFetch& fetch);
  // The least began_seq() of those that run; UINT64_MAX: there is none.
  std::uint64_t min_start_purge_seq() const;
  bool empty() const { return fetches_.empty(); }
  // Ends all at once; with the loop stopped.
  void clear();

 private:
  void add(std::unique_ptr<RunningFetch> fetch);

  EventLoop& loop_;
  std::function<void()> on_ended_;
  std::vector<std::unique_ptr<RunningFetch>> fetches_;  // each knows its place
  std::vector<std::unique_ptr<RunningFetch>> ended_;    // until the end of the turn
};

}  // namespace meridian::edge
