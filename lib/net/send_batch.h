#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "lib/net/event_loop.h"
#include "lib/net/io_ring.h"
#include "lib/net/stream.h"

namespace meridian {

class SendBatch;

// The data that one connection sends at the end of the loop's turn, together with all others. For messages of
// up to some 64 KiB: larger ones are better written at once. On its loop's thread.
class BatchedSend : private DeferredCallLink {
 public:
  // Two pieces that follow each other, as a head and its body. The second may be empty.
  struct Message {
    std::string_view first;
    std::string_view second = {};
  };
  class Owner {
   public:
    // The message, asked for when it is sent. The bytes must stay in place until on_sent().
    virtual Message pending_message() = 0;
    // `result` is what Stream::write() would have returned. May destroy the owner.
    virtual void on_sent(const IoResult& result) = 0;

   protected:
    ~Owner() = default;
  };

  BatchedSend(EventLoop& loop, const Stream& stream, Owner& owner);
  ~BatchedSend() { unlink(); }
  BatchedSend(const BatchedSend&) = delete;
  BatchedSend& operator=(const BatchedSend&) = delete;

  // False if the loop has no batch, or if the stream is not plain TCP. Write to the stream then.
  bool can_batch() const { return batch_ != nullptr; }
  void schedule();
  bool scheduled() const { return next != this; }
  // Cancels the send, and returns the result so far: kWouldBlock if nothing was sent.
  IoResult cancel();

 private:
  friend class SendBatch;
  SendBatch* batch_ = nullptr;
  int socket_ = -1;
  Owner& owner_;
  IoResult result_;
};

// The sends of one turn. io_uring takes them all in one system call, which costs the processor up to a tenth
// less for a request than a call for each. Where the kernel refuses io_uring there is a call for each.
class SendBatch {
 public:
  SendBatch();
  ~SendBatch();
  SendBatch(const SendBatch&) = delete;
  SendBatch& operator=(const SendBatch&) = delete;

  bool empty() const { return waiting_.next == &waiting_; }
  void flush();

 private:
  friend class BatchedSend;
  bool open_ring();
  void send_via_io_uring(DeferredCallLink& sends);

  DeferredCallLink waiting_;                     // the end of the ring of what is scheduled
  std::vector<BatchedSend*> submitted_;          // of io_uring, by the tag
  std::vector<IoRing::VectoredMessage> pieces_;  // of their messages, likewise
  std::unique_ptr<IoRing> ring_;
  bool ring_unavailable_ = false;
};

}  // namespace meridian
