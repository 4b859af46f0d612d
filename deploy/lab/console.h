#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::lab {

// Takes commands, one a line, from standard input and from the connections of a Unix socket. Each is answered
// by its output and then by a line "ok" or "error: ...". One thread.
class CommandConsole {
 public:
  // `client` is 0 for standard input, and a higher number for each connection.
  struct Callbacks {
    std::function<Result<std::string>(std::string_view line, int client)> run;
    std::function<void(int client)> end_client;  // the client's connection has ended
    std::function<void()> child_ended;
  };
  // Blocks the signals that run() waits for: those that end the lab, and SIGCHLD.
  explicit CommandConsole(Callbacks callbacks);
  ~CommandConsole();
  CommandConsole(const CommandConsole&) = delete;
  CommandConsole& operator=(const CommandConsole&) = delete;

  [[nodiscard]] Result<void> listen(const std::string& path);
  // Returns when standard input closes, or at a signal to end.
  void run();

 private:
  // Returns false when the client has gone.
  bool handle_input(int fd, int client);
  void accept_client();
  // Returns false at a signal to end.
  bool handle_signals();

  const Callbacks callbacks_;
  int signals_fd_;
  int socket_fd_ = -1;
  std::map<int, std::string> inputs_;  // the incomplete next line, by descriptor
};

}  // namespace meridian::lab
