#include "deploy/lab/command_console.h"

#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <vector>

namespace meridian::lab {
namespace {

constexpr std::size_t kLongestLine = 4096;
constexpr std::size_t kMaxClients = 64;

int block_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGCHLD}) sigaddset(&signals, signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

void answer(int fd, std::string_view text) {
  const int to = fd == STDIN_FILENO ? STDOUT_FILENO : fd;
  while (!text.empty()) {
    const ssize_t size = write(to, text.data(), text.size());
    // Drop the output if the client does not read it.
    if (size <= 0) return;
    text.remove_prefix(static_cast<std::size_t>(size));
  }
}

}  // namespace

CommandConsole::CommandConsole(Callbacks callbacks)
    : callbacks_(std::move(callbacks)), signals_fd_(block_signals()) {}

CommandConsole::~CommandConsole() {
  for (const auto& [fd, input] : inputs_) {
    if (fd != STDIN_FILENO) close(fd);
  }
  if (socket_fd_ >= 0) close(socket_fd_);
  close(signals_fd_);
}

Result<void> CommandConsole::listen(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const auto failed = [&](const std::string& why) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator, path + ": " + why);
  };
  if (path.size() >= sizeof address.sun_path) return failed("the path is too long for a socket");
  std::memcpy(address.sun_path, path.c_str(), path.size());
  socket_fd_ = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (bind(socket_fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(socket_fd_, kMaxClients) != 0)
    return failed(std::strerror(errno));
  return {};
}

bool CommandConsole::handle_input(int fd, int client) {
  char piece[4096];
  const ssize_t size = read(fd, piece, sizeof piece);
  if (size <= 0) return size < 0 && errno == EINTR;
  std::string& input = inputs_[fd];
  input.append(piece, static_cast<std::size_t>(size));
  for (std::size_t end; (end = input.find('\n')) != input.npos; input.erase(0, end + 1)) {
    const Result<std::string> done = callbacks_.run(std::string_view(input).substr(0, end), client);
    answer(fd, done ? *done + "ok\n" : "error: " + done.error().context + "\n");
  }
  return input.size() <= kLongestLine;
}

void CommandConsole::accept_client() {
  const int fd = accept4(socket_fd_, nullptr, nullptr, SOCK_CLOEXEC);
  if (fd < 0) return;
  if (inputs_.size() > kMaxClients) {
    answer(fd, "error: the lab has too many clients\n");
    close(fd);
    return;
  }
  const timeval second{1, 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &second, sizeof second);
  inputs_[fd];
}

bool CommandConsole::handle_signals() {
  signalfd_siginfo info{};
  bool child_ended = false;
  while (read(signals_fd_, &info, sizeof info) == sizeof info) {
    if (info.ssi_signo != SIGCHLD) return false;
    child_ended = true;
  }
  if (child_ended && callbacks_.child_ended) callbacks_.child_ended();
  return true;
}

void CommandConsole::run() {
  inputs_[STDIN_FILENO];
  for (;;) {
    std::vector<pollfd> watched = {{signals_fd_, POLLIN, 0}, {socket_fd_, POLLIN, 0}};
    for (const auto& [fd, input] : inputs_) watched.push_back({fd, POLLIN, 0});
    if (poll(watched.data(), watched.size(), -1) <= 0) continue;
    if (watched[0].revents != 0 && !handle_signals()) return;
    if (watched[1].revents != 0) accept_client();
    for (std::size_t i = 2; i < watched.size(); ++i) {
      const int fd = watched[i].fd;
      // The descriptor doubles as the client ID: 0 for standard input, higher for connections.
      if (watched[i].revents == 0 || handle_input(fd, fd)) continue;
      if (fd == STDIN_FILENO) return;
      inputs_.erase(fd);
      close(fd);
      if (callbacks_.end_client) callbacks_.end_client(fd);
    }
  }
}

}  // namespace meridian::lab
