#pragma once

#include <atomic>
#include <memory>
#include <unordered_map>
#include <vector>

#include "edge/fill/fill.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// A request that reads a fill. Called on the request's own loop.
class FillReader {
 public:
  // The fill has a head, more of the body, or its end: look at Fill::view().
  virtual void on_fill_progress() = 0;

 protected:
  ~FillReader() = default;
};

// The fetch that produces a fill. Called on the fetch's own loop.
class FillProducer {
 public:
  // Readers have taken bytes, or left. A paused fetch may continue; one without readers may end.
  virtual void on_readers_changed() = 0;

 protected:
  ~FillProducer() = default;
};

// Which requests of one worker read which fills. A fill wakes each worker once, however many requests there
// read it: by a direct call on the producer's own worker, by post() on others. Used on its own loop only,
// except for wake().
class FillDispatcher {
 public:
  explicit FillDispatcher(EventLoop& loop) : loop_(loop) {}
  FillDispatcher(const FillDispatcher&) = delete;
  FillDispatcher& operator=(const FillDispatcher&) = delete;

  // False when the fill cannot serve a new reader any more.
  [[nodiscard]] bool join(const std::shared_ptr<Fill>& fill, FillReader& reader,
                          FanoutBuffer::Cursor& cursor);
  void leave(Fill& fill, FillReader& reader, FanoutBuffer::Cursor& cursor);
  std::size_t fill_count() const { return local_.size(); }

  // The producer's side, on the fill's owner.
  void set_producer(Fill& fill, FillProducer& producer) { fill.producer_ = &producer; }
  void clear_producer(Fill& fill) { fill.producer_ = nullptr; }
  // From any reader's loop.
  static void wake_producer(const std::shared_ptr<Fill>& fill, FillDispatcher& from);

  // From any thread; see Fill::notify().
  void wake(std::shared_ptr<Fill> fill, std::atomic<bool>& posted);
  void dispatch(const Fill& fill);
  EventLoop& loop() { return loop_; }

 private:
  struct LocalReaders {
    std::shared_ptr<Fill> fill;
    std::vector<FillReader*> readers;  // nullptr: left while a dispatch was running
    std::atomic<bool> posted{false};
    int dispatching = 0;
  };
  void notify_producer(const Fill& fill);
  void prune_readers(LocalReaders& local);

  EventLoop& loop_;
  std::unordered_map<const Fill*, LocalReaders> local_;
};

}  // namespace meridian::edge
