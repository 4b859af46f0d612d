#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "edge/tiers/ssd/buffers.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/event_loop.h"

namespace meridian::ssd {

// Non-blocking disk reads for one event loop. Use only on that loop's thread.
class ReadQueue {
 public:
  // Receives each read's result (a byte count or a negative errno) on the loop's thread, never from within
  // read().
  class CompletionHandler {
   public:
    virtual void on_read(std::uint32_t slot, std::int64_t result) = 0;

   protected:
    ~CompletionHandler() = default;
  };
  // The destructor waits for running reads, or lets them finish alone. In both cases no owner is called any
  // more, and the buffers live until the reads are over.
  virtual ~ReadQueue() = default;
  virtual void read(std::uint32_t slot, std::uint64_t offset, const Ref<AlignedBuffer>& to,
                    std::uint32_t bytes) = 0;
};

// Creates a ReadQueue based on io_uring, which submits the reads of one event loop iteration together. Fails
// if the kernel does not allow io_uring.
[[nodiscard]] Result<std::unique_ptr<ReadQueue>> make_io_uring_queue(EventLoop& loop, const DiskFile& file,
                                                                     ReadQueue::CompletionHandler& owner,
                                                                     unsigned depth);

// Thread pool that reads for all event loops when io_uring is unavailable. Must outlive its queues.
class ReadThreadPool {
 public:
  ReadThreadPool(const DiskFile& file, unsigned threads);
  ~ReadThreadPool();
  ReadThreadPool(const ReadThreadPool&) = delete;
  ReadThreadPool& operator=(const ReadThreadPool&) = delete;
  std::unique_ptr<ReadQueue> make_queue(EventLoop& loop, ReadQueue::CompletionHandler& owner);

 private:
  class Queue;
  class Mailbox;
  struct Job {
    std::shared_ptr<Mailbox> mailbox;
    std::uint32_t slot = 0;
    std::uint64_t offset = 0;
    Ref<AlignedBuffer> to;
    std::uint32_t bytes = 0;
  };
  void push(Job job) EXCLUDES(mutex_);
  void run();

  const DiskFile& file_;
  // Guards the reads that wait for a thread. Held while one is pushed or popped.
  Mutex mutex_;
  CondVar work_;
  std::deque<Job> jobs_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

}  // namespace meridian::ssd
