#include "edge/upgrade/predecessor_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <utility>

#include "edge/upgrade/upgrade.h"
#include "lib/base/memory_probe.h"

namespace meridian::edge {
namespace {

std::string read_and_unset_env(const char* name) {
  const char* const text = std::getenv(name);
  std::string value = text == nullptr ? "" : text;
  ::unsetenv(name);
  return value;
}

// Returns true if `fd` is a packet socket. The earliest releases pass a one-way pipe instead.
bool can_answer(int fd) {
  int type = 0;
  socklen_t size = sizeof type;
  return ::getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_SEQPACKET;
}

}  // namespace

PredecessorProcess::PredecessorProcess()
    : sockets_(read_and_unset_env(BinaryUpgrade::kSocketsVariable) + "," +
               read_and_unset_env(BinaryUpgrade::kUdpSocketsVariable)) {
  const std::string text = read_and_unset_env(BinaryUpgrade::kReadyVariable);
  if (std::from_chars(text.data(), text.data() + text.size(), fd_).ec != std::errc()) fd_ = -1;
  if (fd_ < 0) return;
  ::fcntl(fd_, F_SETFD, FD_CLOEXEC);
  can_reply_ = can_answer(fd_);
}

PredecessorProcess::~PredecessorProcess() { close(); }

std::uint64_t PredecessorProcess::memory_bytes() const {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (!can_reply_ || ::getsockopt(fd_, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return 0;
  return MemoryProbe(std::to_string(peer.pid)).sample().process_bytes;
}

void PredecessorProcess::close() {
  watch_.reset();
  can_reply_ = false;
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

// Write errors are ignored: a predecessor that has exited needs no message.
void PredecessorProcess::send_message(UpgradeMessage message) {
  const ssize_t ignored = ::write(fd_, &message, 1);
  static_cast<void>(ignored);
}

bool PredecessorProcess::wait_for_message(UpgradeMessage expected, UpgradeMessage other,
                                          const KeyRemovedCallback& removed) {
  const auto packet = std::make_unique<std::array<char, kMaxPacketBytes>>();
  while (can_reply_) {
    pollfd ready{fd_, POLLIN, 0};
    if (::poll(&ready, 1, -1) < 0 && errno == EINTR) continue;
    const ssize_t bytes = ::recv(fd_, packet->data(), packet->size(), MSG_DONTWAIT);
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    if (bytes <= 0) break;
    const auto message = static_cast<UpgradeMessage>(packet->front());
    if (message == UpgradeMessage::kRemoved)
      removed({packet->data() + 1, static_cast<std::size_t>(bytes) - 1});
    if (message == expected) return true;
    if (message == other) return false;
  }
  close();
  return false;
}

bool PredecessorProcess::request_ssd_release() {
  if (!can_reply_) return false;
  send_message(UpgradeMessage::kRequestSsd);
  return wait_for_message(UpgradeMessage::kSsdReleased, UpgradeMessage::kSsdKept, [](std::string_view) {});
}

// Ignores kRemoved messages while waiting for the reply. The old process gets the SSD tier back, and removes
// those cache keys from it itself.
void PredecessorProcess::return_ssd_tier() {
  if (!can_reply_) return;
  send_message(UpgradeMessage::kReturnSsd);
  wait_for_message(UpgradeMessage::kSsdKept, UpgradeMessage::kSsdKept, [](std::string_view) {});
}

void PredecessorProcess::fetch_removed_keys(const KeyRemovedCallback& removed) {
  if (!can_reply_) return;
  send_message(UpgradeMessage::kRequestRemovals);
  wait_for_message(UpgradeMessage::kEndOfRemovals, UpgradeMessage::kEndOfRemovals, removed);
}

void PredecessorProcess::announce_ready() {
  if (fd_ < 0) return;
  send_message(UpgradeMessage::kServing);
  if (!can_reply_) close();
}

void PredecessorProcess::watch_messages(EventLoop& loop, std::function<void()> may_write,
                                        KeyRemovedCallback removed) {
  if (!can_reply_) return may_write();
  may_write_ = std::move(may_write);
  removed_ = std::move(removed);
  watch_ = std::make_unique<FdWatch>(loop, fd_, *this);
  watch_->set_interest(true, false);
}

void PredecessorProcess::on_fd_ready(bool, bool) {
  const auto packet = std::make_unique<std::array<char, kMaxPacketBytes>>();
  for (;;) {
    const ssize_t bytes = ::recv(fd_, packet->data(), packet->size(), MSG_DONTWAIT);
    if (bytes < 0 && errno == EINTR) continue;
    if (bytes < 0 && errno == EAGAIN) return;
    const auto message = static_cast<UpgradeMessage>(packet->front());
    if (bytes > 0 && message == UpgradeMessage::kRemoved)
      removed_({packet->data() + 1, static_cast<std::size_t>(bytes) - 1});
    // Start writing on kMayWrite, or if the old process has exited and so cannot reclaim the SSD tier.
    if ((bytes <= 0 || message == UpgradeMessage::kMayWrite) && may_write_)
      std::exchange(may_write_, nullptr)();
    if (bytes <= 0) return close();
  }
}

}  // namespace meridian::edge
