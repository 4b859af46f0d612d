#include <utility>
#include <vector>

#include "edge/tiers/ssd/read_queue.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// Delivers read results from the pool's threads to one event loop. Outlives the queue while reads are in
// flight.
class ReadThreadPool::Mailbox final : public std::enable_shared_from_this<Mailbox> {
 public:
  struct Answer {
    std::uint32_t slot;
    std::int64_t result;
  };
  Mailbox(EventLoop& loop, ReadQueue::CompletionHandler& owner) : loop_(&loop), owner_(&owner) {}

  // Queues a read result. Called on a pool thread.
  void post_result(Answer answer) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (loop_ == nullptr) return;
    answers_.push_back(answer);
    if (answers_.size() > 1) return;
    loop_->post([self = shared_from_this()] { self->deliver_results(); });
  }
  void close() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    loop_ = nullptr;
    owner_ = nullptr;
  }

 private:
  // Delivers the queued results on the event loop's thread. Any of the callbacks may close the queue.
  void deliver_results() EXCLUDES(mutex_) {
    std::vector<Answer> answers;
    {
      MutexLock lock(mutex_);
      answers.swap(answers_);
    }
    for (const Answer& answer : answers) {
      ReadQueue::CompletionHandler* owner = nullptr;
      {
        MutexLock lock(mutex_);
        owner = owner_;
      }
      if (owner == nullptr) return;
      owner->on_read_complete(answer.slot, answer.result);
    }
  }

  // Guards the results for one event loop. Held while a result is queued and posted, or the list is swapped.
  Mutex mutex_;
  EventLoop* loop_ GUARDED_BY(mutex_);
  ReadQueue::CompletionHandler* owner_ GUARDED_BY(mutex_);
  std::vector<Answer> answers_ GUARDED_BY(mutex_);
};

class ReadThreadPool::Queue final : public ReadQueue {
 public:
  Queue(ReadThreadPool& pool, EventLoop& loop, CompletionHandler& owner)
      : pool_(pool), mailbox_(std::make_shared<Mailbox>(loop, owner)) {}
  ~Queue() override { mailbox_->close(); }
  void read(std::uint32_t slot, std::uint64_t offset, const Ref<AlignedBuffer>& to,
            std::uint32_t bytes) override {
    pool_.threads_.submit(
        {[&file = pool_.file_, mailbox = mailbox_, slot, offset, buffer = to, bytes]() mutable {
          const ReadResult result = file.read(offset, buffer->data(), bytes);
          buffer.reset();
          mailbox->post_result({slot, result.error != 0 ? -std::int64_t{result.error}
                                                        : static_cast<std::int64_t>(result.bytes)});
        }});
  }

 private:
  ReadThreadPool& pool_;
  std::shared_ptr<Mailbox> mailbox_;
};

std::unique_ptr<ReadQueue> ReadThreadPool::make_queue(EventLoop& loop, ReadQueue::CompletionHandler& owner) {
  return std::make_unique<Queue>(*this, loop, owner);
}

}  // namespace meridian::ssd
