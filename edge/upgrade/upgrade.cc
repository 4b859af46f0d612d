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

constexpr std::int64_t kPatienceMs = 60'000;
// While the successor has not read so many packets, removed keys stay in their feed, which has a limit.
constexpr std::size_t kMostUnsent = 4096;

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

std::vector<std::string> environment_with(const std::vector<std::string>& added) {
  std::vector<std::string> variables = added;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    // The watchdog is to wait for the successor, whose number nobody knows yet.
    if (!text.starts_with(Upgrade::kSocketsVariable) && !text.starts_with(Upgrade::kReadyVariable) &&
        !text.starts_with("WATCHDOG_PID="))
      variables.emplace_back(text);
  }
  return variables;
}

// As fork(), but the new process is a child of this one's parent. When systemd stops a service, it waits only
// for its own children, and kills others at once. Nor does it hear of a crash of others before their parent
// has ended. `end` becomes a descriptor that is readable when the new process has ended.
pid_t fork_beside(int& end) {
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

Upgrade::Upgrade(EventLoop& loop, std::string program, std::vector<std::string> arguments, SsdHandover* ssd)
    : loop_(loop),
      program_(std::move(program)),
      arguments_(std::move(arguments)),
      ssd_(ssd),
      patience_(loop, [this] { finish(false); }) {
  if (ssd_ != nullptr) ssd_->on_removals([this] { tell_removals(); });
}

Upgrade::~Upgrade() {
  if (ssd_ != nullptr) ssd_->on_removals(nullptr);
  close();
}

void Upgrade::close() {
  watch_.reset();
  unsent_.clear();
  if (ssd_ != nullptr) ssd_->removals().end();
  for (int* const fd : {&socket_, &child_end_}) {
    if (*fd >= 0) ::close(std::exchange(*fd, -1));
  }
}

Result<void> Upgrade::start(const std::vector<const ListenSocket*>& sockets, std::int64_t copy_ms,
                            std::function<void(bool)> ended) {
  if (running())
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, "an upgrade is under way already");
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) != 0) {
    return fail(ErrorCode::kIo, ErrorSource::kEdge,
                std::string("cannot make a pair of sockets: ") + std::strerror(errno));
  }
  std::string list;
  for (const ListenSocket* socket : sockets) {
    if (!list.empty()) list.push_back(',');
    list.append(std::to_string(socket->fd()));
  }
  std::vector<std::string> variables =
      environment_with({variable(kSocketsVariable, list), variable(kReadyVariable, std::to_string(ends[1]))});
  std::vector<std::string> arguments = arguments_;
  const std::vector<char*> argv = pointers_to(arguments);
  const std::vector<char*> envp = pointers_to(variables);

  // Between fork and exec only async-signal-safe calls: other threads hold locks that the child will never
  // see released.
  const pid_t child = fork_beside(child_end_);
  if (child == 0) {
    for (const ListenSocket* socket : sockets) ::fcntl(socket->fd(), F_SETFD, 0);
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
  patience_.arm(kPatienceMs);
  ended_ = std::move(ended);
  watch_ = std::make_unique<FdWatch>(loop_, socket_, *this);
  watch_->want(true, false);
  return {};
}

void Upgrade::on_fd(bool readable, bool writable) {
  if (writable) send();
  while (readable && socket_ >= 0) {
    auto word = UpgradeWord{};
    const ssize_t bytes = ::recv(socket_, &word, 1, 0);
    if (bytes < 0 && errno == EINTR) continue;
    if (bytes < 0 && errno == EAGAIN) return;
    if (bytes > 0) {
      take(word);
    } else if (running()) {
      finish(false);
    } else {
      close();
    }
  }
}

void Upgrade::take(UpgradeWord word) {
  if (word == UpgradeWord::kServes && running()) return finish(true);
  if (word == UpgradeWord::kAsksForSsd) return release_ssd();
  if (word == UpgradeWord::kReturnsSsd && ssd_ != nullptr)
    return ssd_->take_back([this] { say(UpgradeWord::kSsdKept); });
  if (word != UpgradeWord::kAsksRemovals) return;
  tell_all_removals();
  say(UpgradeWord::kToldRemovals);
}

// The successor is as good as ready, and waits for as long as this takes.
void Upgrade::release_ssd() {
  if (ssd_ == nullptr) return say(UpgradeWord::kSsdKept);
  patience_.cancel();
  ssd_->release(copy_ms_, [this](bool is_released) {
    if (!running()) return;
    patience_.arm(kPatienceMs);
    say(is_released ? UpgradeWord::kSsdReleased : UpgradeWord::kSsdKept);
  });
}

void Upgrade::tell_removals() {
  if (unsent_.size() < kMostUnsent) tell_all_removals();
}

void Upgrade::tell_all_removals() {
  if (socket_ < 0 || ssd_ == nullptr) return;
  const std::optional<std::vector<std::string>> keys = ssd_->removals().take();
  // It would serve what is out of date.
  if (!keys) return running() ? finish(false) : close();
  for (const std::string& key : *keys) say(UpgradeWord::kRemoved, key);
}

void Upgrade::say(UpgradeWord word, std::string_view key) {
  if (socket_ < 0) return;
  unsent_.push_back(static_cast<char>(word) + std::string(key));
  if (unsent_.size() == 1) send();
}

// One that has ended is noticed by its silence.
void Upgrade::send() {
  const bool was_full = unsent_.size() >= kMostUnsent;
  while (!unsent_.empty()) {
    const std::string& packet = unsent_.front();
    if (::send(socket_, packet.data(), packet.size(), MSG_NOSIGNAL) < 0 && errno == EAGAIN) break;
    unsent_.pop_front();
  }
  watch_->want(true, !unsent_.empty());
  if (was_full) tell_removals();
}

void Upgrade::finish(bool serves) {
  patience_.cancel();
  if (serves) {
    // Without that systemd takes the end of this process for the end of the service. An upgrade that failed
    // before is no longer news.
    tell_systemd("MAINPID=" + std::to_string(child_) + "\nSTATUS=");
    say(UpgradeWord::kMayWrite);
  } else {
    end_successor();
  }
  std::exchange(ended_, nullptr)(serves);
}

void Upgrade::abandon() {
  if (!running()) return;
  patience_.cancel();
  ended_ = nullptr;
  end_successor();
}

// It is ending, or hangs, or is not wanted. It was not told that it may write, so the SSD tier is as this
// process knows it.
void Upgrade::end_successor() {
  kill_and_wait(child_end_);
  close();
  if (ssd_ != nullptr) ssd_->take_back({});
}

}  // namespace meridian::edge
