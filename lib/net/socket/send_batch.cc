#include "lib/net/socket/send_batch.h"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "lib/net/socket/socket_calls.h"

namespace meridian {
namespace {

constexpr unsigned kMaxSendsAtOnce = 256;

IoResult to_io_result(long sent) {
  if (sent >= 0) return {IoResult::Kind::kOk, static_cast<std::size_t>(sent), 0};
  const int error = static_cast<int>(-sent);
  if (error == EAGAIN || error == EWOULDBLOCK || error == EINTR) return {IoResult::Kind::kWouldBlock, 0, 0};
  return {IoResult::Kind::kError, 0, error};
}

IoResult send_alone(int socket, Stream& stream, const BatchedSend::Message& message) {
  IoRing::VectoredMessage pieces;
  pieces.set(message.first, message.second);
  if (socket < 0) return stream.write(pieces.header.msg_iov, static_cast<int>(pieces.header.msg_iovlen));
  const ssize_t sent = socket_sendmsg(socket, pieces.header, MSG_NOSIGNAL | MSG_DONTWAIT);
  return to_io_result(sent < 0 ? -errno : sent);
}

}  // namespace

BatchedSend::BatchedSend(EventLoop& loop, Stream& stream, Owner& owner) : stream_(stream), owner_(owner) {
  if (stream.tls_info() != nullptr) return;
  socket_ = stream.fd();
  batch_ = loop.pending_send_batch();
  if (socket_ < 0 && batch_ != nullptr && !batch_->is_simulated_) batch_ = nullptr;
}

void BatchedSend::schedule() {
  if (is_scheduled()) return;
  stream_.before_direct_write();
  result_ = {IoResult::Kind::kWouldBlock, 0, 0};
  insert_before(batch_->waiting_);
}

IoResult BatchedSend::cancel() {
  unlink();
  return std::exchange(result_, {IoResult::Kind::kWouldBlock, 0, 0});
}

SendBatch::SendBatch() = default;
SendBatch::~SendBatch() = default;

void SendBatch::flush() {
  if (empty()) return;
  IntrusiveListNode sends;
  sends.insert_before(waiting_);
  waiting_.unlink();
  if (const bool is_one = sends.next == sends.prev; is_one || !open_io_uring()) {
    for (IntrusiveListNode* at = sends.next; at != &sends; at = at->next) {
      auto& send = static_cast<BatchedSend&>(*at);
      send.result_ = send_alone(send.socket_, send.stream_, send.owner_.pending_message());
    }
  } else {
    send_via_io_uring(sends);
  }
  // A callback may cancel or destroy other sends, which unlinks them from this list.
  while (sends.next != &sends) {
    auto& send = static_cast<BatchedSend&>(*sends.next);
    const IoResult result = send.cancel();
    send.owner_.on_sent(result);
  }
}

// Opens the io_uring lazily, on the thread that uses it. Returns false if io_uring is unavailable.
bool SendBatch::open_io_uring() {
  if (ring_ || ring_unavailable_) return !ring_unavailable_;
  Result<std::unique_ptr<IoRing>> ring = IoRing::create(IoRing::kNoFile, kMaxSendsAtOnce);
  ring_unavailable_ = !ring;
  if (ring) {
    ring_ = *std::move(ring);
    pieces_.resize(kMaxSendsAtOnce);
  }
  return !ring_unavailable_;
}

void SendBatch::send_via_io_uring(IntrusiveListNode& sends) {
  IntrusiveListNode* at = sends.next;
  while (at != &sends) {
    submitted_.clear();
    for (; at != &sends && submitted_.size() < kMaxSendsAtOnce; at = at->next) {
      auto& send = static_cast<BatchedSend&>(*at);
      const BatchedSend::Message message = send.owner_.pending_message();
      if (message.second.empty()) {
        ring_->send(send.socket_, message.first, submitted_.size());
      } else {
        IoRing::VectoredMessage& pieces = pieces_[submitted_.size()];
        pieces.set(message.first, message.second);
        ring_->send(send.socket_, pieces, submitted_.size());
      }
      submitted_.push_back(&send);
    }
    ring_->submit();
    std::size_t open = submitted_.size();
    // Sends that the kernel did not accept keep the result kWouldBlock, so their owners retry them.
    while (ring_->pop_unsubmitted_operation()) --open;
    IoRing::Completion answer;
    while (open > 0) {
      if (!ring_->pop_completion(&answer)) {
        ring_->submit(1);
        continue;
      }
      submitted_[answer.tag]->result_ = to_io_result(answer.result);
      --open;
    }
  }
}

}  // namespace meridian
