#include "edge/upgrade/upgrade.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <utility>

#include "lib/base/systemd.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kSuccessorTimeoutMs = 60'000;
// Maximum number of packets queued for the new process. At this limit, further notices of removed cache keys
// wait in RemovedKeyQueue, a bounded queue.
constexpr std::size_t kMaxUnsent = 4096;

std::vector<char*> pointers_to(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::string variable(std::string_view name, std::string_view value) {
  return std::string(name).append("=").append(value);
}

std::string descriptor_list(const std::vector<int>& fds) {
  std::string list;
  for (const int fd : fds) list.append(list.empty() ? "" : ",").append(std::to_string(fd));
  return list;
}

std::vector<std::string> environment_with(const std::vector<std::string>& added) {
  std::vector<std::string> variables = added;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    // WATCHDOG_PID is dropped, because the successor's PID is not known yet.
    if (!text.starts_with(BinaryUpgrade::kSocketsVariable) &&
        !text.starts_with(BinaryUpgrade::kUdpSocketsVariable) &&
        !text.starts_with(BinaryUpgrade::kReadyVariable) && !text.starts_with("WATCHDOG_PID="))
      variables.emplace_back(text);
  }
  return variables;
}

// Like fork(), but makes the new process a sibling: a child of this process's parent. When systemd stops a
// service, it waits only for its own children and kills other processes at once. It also cannot detect the
// crash of a process whose parent still runs. Sets `end` to a pidfd of the new process.
pid_t fork_sibling(int& end) {
  constexpr unsigned long kFlags = CLONE_PARENT | CLONE_PIDFD | SIGCHLD;
  return static_cast<pid_t>(::syscall(SYS_clone, kFlags, nullptr, &end, nullptr, nullptr));
}

void kill_and_wait(int end) {
  ::syscall(SYS_pidfd_send_signal, end, SIGKILL, nullptr, 0U);
  pollfd ended{end, POLLIN, 0};
  while (::poll(&ended, 1, -1) < 0 && errno == EINTR) {
  }
}

}  // namespace

BinaryUpgrade::BinaryUpgrade(EventLoop& loop, std::string program, std::vector<std::string> arguments,
                             SsdHandover* ssd)
    : loop_(loop),
      program_(std::move(program)),
      arguments_(std::move(arguments)),
      ssd_(ssd),
      timeout_(loop, [this] { finish_upgrade(false); }) {
  if (ssd_ != nullptr) ssd_->set_removals_callback([this] { send_removed_keys_unless_backlogged(); });
}

BinaryUpgrade::~BinaryUpgrade() {
  if (ssd_ != nullptr) ssd_->set_removals_callback(nullptr);
  close_successor_connection();
}

void BinaryUpgrade::close_successor_connection() {
  watch_.reset();
  unsent_.clear();
  if (ssd_ != nullptr) ssd_->removed_key_feed().stop_recording();
  for (int* const fd : {&socket_, &child_pidfd_}) {
    if (*fd >= 0) ::close(std::exchange(*fd, -1));
  }
}

Result<void> BinaryUpgrade::start(const Sockets& sockets, std::int64_t copy_ms,
                                  std::function<void(bool)> ended) {
  if (is_in_progress())
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, "an upgrade is under way already");
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0) {
    return fail(ErrorCode::kIo, ErrorSource::kEdge,
                std::string("cannot make a pair of sockets: ") + std::strerror(errno));
  }
  std::vector<std::string> variables =
      environment_with({variable(kSocketsVariable, descriptor_list(sockets.tcp)),
                        variable(kUdpSocketsVariable, descriptor_list(sockets.udp)),
                        variable(kReadyVariable, std::to_string(ends[1]))});
  std::vector<std::string> arguments = arguments_;
  const std::vector<char*> argv = pointers_to(arguments);
  const std::vector<char*> envp = pointers_to(variables);

  // Make only async-signal-safe calls between fork and exec: locks held by other threads are never released
  // in the child.
  const pid_t child = fork_sibling(child_pidfd_);
  if (child == 0) {
    for (const int fd : sockets.tcp) ::fcntl(fd, F_SETFD, 0);
    for (const int fd : sockets.udp) ::fcntl(fd, F_SETFD, 0);
    ::fcntl(ends[1], F_SETFD, 0);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    ::execve(program_.c_str(), argv.data(), envp.data());
    ::_exit(127);
  }
  ::close(ends[1]);
  if (child < 0) {
    ::close(ends[0]);
    return fail(ErrorCode::kIo, ErrorSource::kEdge, std::string("cannot fork: ") + std::strerror(errno));
  }
  socket_ = ends[0];
  child_ = child;
  copy_ms_ = copy_ms;
  timeout_.arm(kSuccessorTimeoutMs);
  ended_ = std::move(ended);
  watch_ = std::make_unique<FdWatch>(loop_, socket_, *this);
  watch_->set_interest(true, false);
  return {};
}

void BinaryUpgrade::on_fd_ready(bool readable, bool writable) {
  if (writable) send_queued_packets();
  while (readable && socket_ >= 0) {
    auto message = UpgradeMessage{};
    const ssize_t bytes = ::recv(socket_, &message, 1, 0);
    if (bytes < 0 && errno == EINTR) continue;
    if (bytes < 0 && errno == EAGAIN) return;
    if (bytes > 0) {
      handle_message(message);
    } else if (is_in_progress()) {
      finish_upgrade(false);
    } else {
      close_successor_connection();
    }
  }
}

void BinaryUpgrade::handle_message(UpgradeMessage message) {
  if (message == UpgradeMessage::kServing && is_in_progress()) return finish_upgrade(true);
  if (message == UpgradeMessage::kRequestSsd) return release_ssd();
  if (message == UpgradeMessage::kReturnSsd && ssd_ != nullptr)
    return ssd_->reclaim_tier([this] { send_message(UpgradeMessage::kSsdKept); });
  if (message != UpgradeMessage::kRequestRemovals) return;
  send_removed_keys();
  send_message(UpgradeMessage::kEndOfRemovals);
}

// Releases the SSD tier to the new process. That process blocks until the reply arrives, so its timeout is
// suspended meanwhile.
void BinaryUpgrade::release_ssd() {
  if (ssd_ == nullptr) return send_message(UpgradeMessage::kSsdKept);
  timeout_.cancel();
  ssd_->release_tier(copy_ms_, [this](bool is_released) {
    if (!is_in_progress()) return;
    timeout_.arm(kSuccessorTimeoutMs);
    send_message(is_released ? UpgradeMessage::kSsdReleased : UpgradeMessage::kSsdKept);
  });
}

void BinaryUpgrade::send_removed_keys_unless_backlogged() {
  if (unsent_.size() < kMaxUnsent) send_removed_keys();
}

void BinaryUpgrade::send_removed_keys() {
  if (socket_ < 0 || ssd_ == nullptr) return;
  const std::optional<std::vector<std::string>> keys = ssd_->removed_key_feed().take_queued_keys();
  // The queue of removed cache keys has overflowed, so some removals are lost. Abort, because the new process
  // would keep serving those outdated responses.
  if (!keys) return is_in_progress() ? finish_upgrade(false) : close_successor_connection();
  for (const std::string& key : *keys) send_message(UpgradeMessage::kRemoved, key);
}

void BinaryUpgrade::send_message(UpgradeMessage message, std::string_view key) {
  if (socket_ < 0) return;
  unsent_.push_back(static_cast<char>(message) + std::string(key));
  if (unsent_.size() == 1) send_queued_packets();
}

// Sends the queued packets. Errors are ignored, because on_fd_ready() detects a successor that has exited.
void BinaryUpgrade::send_queued_packets() {
  const bool was_full = unsent_.size() >= kMaxUnsent;
  while (!unsent_.empty()) {
    const std::string& packet = unsent_.front();
    if (::send(socket_, packet.data(), packet.size(), MSG_NOSIGNAL) < 0 &&
        (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM))
      break;
    unsent_.pop_front();
  }
  watch_->set_interest(true, !unsent_.empty());
  if (was_full) send_removed_keys_unless_backlogged();
}

void BinaryUpgrade::finish_upgrade(bool serves) {
  timeout_.cancel();
  if (serves) {
    // Without MAINPID, systemd treats the exit of this process as the end of the service. The empty STATUS
    // clears the message of an earlier failed upgrade.
    notify_systemd("MAINPID=" + std::to_string(child_) + "\nSTATUS=");
    send_message(UpgradeMessage::kMayWrite);
  } else {
    kill_successor();
  }
  std::exchange(ended_, nullptr)(serves);
}

void BinaryUpgrade::abort_upgrade() {
  if (!is_in_progress()) return;
  timeout_.cancel();
  ended_ = nullptr;
  kill_successor();
}

// Kills the new process and takes the SSD tier back. The tier is unchanged: the new process writes only after
// it receives kMayWrite, which has not been sent.
void BinaryUpgrade::kill_successor() {
  kill_and_wait(child_pidfd_);
  close_successor_connection();
  if (ssd_ != nullptr) ssd_->reclaim_tier({});
}

}  // namespace meridian::edge
