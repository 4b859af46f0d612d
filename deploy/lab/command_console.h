#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::lab {

// Reads commands, one per line, from standard input and from Unix socket connections. Each response is the
// command's output followed by a line "ok" or "error: ...". Not thread-safe.
class CommandConsole {
 public:
  // The console's callbacks. `client` is 0 for standard input, and a positive number for each socket
  // connection.
  struct Callbacks {
    std::function<Result<std::string>(std::string_view line, int client)> run;
    std::function<void(int client)> end_client;  // called when a client's connection closes
    std::function<void()> child_ended;
  };
  // Blocks the signals that run() waits for: SIGTERM, SIGINT and SIGCHLD.
  explicit CommandConsole(Callbacks callbacks);
  ~CommandConsole();
  CommandConsole(const CommandConsole&) = delete;
  CommandConsole& operator=(const CommandConsole&) = delete;

  [[nodiscard]] Result<void> listen(const std::string& path);
  // Serves commands until standard input closes or a termination signal arrives.
  void run();

 private:
  // Reads and runs a client's commands. Returns false if the client disconnected or sent an overlong line.
  bool handle_input(int fd, int client);
  void accept_client();
  // Handles pending signals. Returns false on a termination signal.
  bool handle_signals();

  const Callbacks callbacks_;
  int signals_fd_;
  int socket_fd_ = -1;
  std::map<int, std::string> inputs_;  // buffered partial line, keyed by file descriptor
};

}  // namespace meridian::lab
