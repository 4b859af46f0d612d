#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "edge/server/server.h"

// A whole edge in the test's process, an origin that does what the test says, and a client: real sockets on
// ports that the kernel chooses. Nothing sleeps; what does not come within kPatience has failed.
namespace meridian::edge::live {

constexpr std::chrono::seconds kPatience{30};

inline int listen_socket(int& port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  EXPECT_EQ(bind(fd, reinterpret_cast<sockaddr*>(&address), size), 0);
  EXPECT_EQ(listen(fd, 128), 0);
  getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size);
  port = ntohs(address.sin_port);
  return fd;
}

inline std::string read_head(int fd) {
  std::string text;
  char c = 0;
  while (text.find("\r\n\r\n") == std::string::npos && recv(fd, &c, 1, 0) == 1) text.push_back(c);
  return text;
}

inline void write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

// Answers each request, on a connection and a thread of its own, by what the test's function makes of its
// head; the function may wait for the test.
class Origin {
 public:
  using Answer = std::function<std::string(const std::string& head)>;
  explicit Origin(Answer answer) : answer_(std::move(answer)), fd_(listen_socket(port_)) {
    accepting_ = std::thread([this] { run(); });
  }
  ~Origin() {
    open_gate();
    shutdown(fd_, SHUT_RDWR);
    accepting_.join();
    for (std::thread& thread : serving_) thread.join();
    close(fd_);
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }

  int asked() {
    const std::lock_guard lock(mutex_);
    return asked_;
  }
  std::string last() {
    const std::lock_guard lock(mutex_);
    return last_;
  }
  // Until it has been asked so often.
  [[nodiscard]] bool wait_asked(int count) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, kPatience, [&] { return asked_ >= count; });
  }
  // Answers wait from now on until the gate is open.
  void close_gate() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  void open_gate() {
    const std::lock_guard lock(mutex_);
    closed_ = false;
    changed_.notify_all();
  }

 private:
  void run() {
    for (;;) {
      const int client = accept(fd_, nullptr, nullptr);
      if (client < 0) return;
      serving_.emplace_back([this, client] {
        const std::string head = read_head(client);
        if (!head.empty()) write_all(client, answer(head));
        shutdown(client, SHUT_WR);
        close(client);
      });
    }
  }
  std::string answer(const std::string& head) {
    std::string made = answer_(head);
    std::unique_lock lock(mutex_);
    ++asked_;
    last_ = head;
    changed_.notify_all();
    changed_.wait(lock, [&] { return !closed_; });
    return made;
  }

  const Answer answer_;
  int port_ = 0;
  const int fd_;
  std::mutex mutex_;
  std::condition_variable changed_;
  int asked_ = 0;
  std::string last_;
  bool closed_ = false;
  std::vector<std::thread> serving_;
  std::thread accepting_;
};

inline std::string response(std::string_view status, std::string_view fields, std::string_view body) {
  std::string text = "HTTP/1.1 ";
  text.append(status).append("\r\nConnection: close\r\n").append(fields);
  if (status != "304 Not Modified")
    text.append("Content-Length: ").append(std::to_string(body.size())).append("\r\n");
  return text.append("\r\n").append(body);
}

struct Got {
  int status = 0;
  std::string head;
  std::string body;
  // The value of a field's first line; empty: it has none.
  std::string field(const std::string& name) const {
    const std::size_t at = head.find("\r\n" + name + ": ");
    if (at == std::string::npos) return {};
    const std::size_t begin = at + name.size() + 4;
    return head.substr(begin, head.find("\r\n", begin) - begin);
  }
};

class Client {
 public:
  // The request is on its way when this returns.
  Client(const SocketAddress& edge, const std::string& path, const std::string& fields = "",
         const std::string& method = "GET") {
    fd_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(edge.port());
    EXPECT_EQ(connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    write_all(fd_,
              method + " " + path + " HTTP/1.1\r\nHost: h.test\r\nConnection: close\r\n" + fields + "\r\n");
  }
  ~Client() { close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  Got get() {
    Got got;
    do {
      got.head = read_head(fd_);
    } while (got.head.starts_with("HTTP/1.1 1"));
    if (got.head.size() > 12) got.status = std::stoi(got.head.substr(9, 3));
    char buffer[4096];
    for (ssize_t n = 0; (n = recv(fd_, buffer, sizeof buffer, 0)) > 0;)
      got.body.append(buffer, static_cast<std::size_t>(n));
    return got;
  }

 private:
  int fd_;
};

class Edge {
 public:
  // `rest`: further keys of the file; `cache`: of the site's `cache` block, in one line of YAML.
  explicit Edge(const Origin& origin, const std::string& cache = "", const std::string& rest = "") {
    auto made = EventLoop::create();
    EXPECT_TRUE(made);
    loop_ = *std::move(made);
    text_ = "listen:\n  - address: 127.0.0.1:0\nworkers: 2\n" + rest +
            "sites:\n  - name: shop\n    hosts: ['*']\n" + "    origins:\n      - url: " + origin.url() +
            "\n    upstream: {retries: 0}\n    cache: {" + cache + "}\n";
    auto started = Server::start(
        *loop_, [this] { return config::parse_edge_config(text_, "test"); }, {}, [](const std::string&) {});
    EXPECT_TRUE(started) << (started ? "" : started.error().context);
    server_ = *std::move(started);
  }
  Server& server() { return *server_; }
  EventLoop& loop() { return *loop_; }
  SocketAddress address() const { return server_->listeners().addresses().front(); }
  Got get(const std::string& path, const std::string& fields = "", const std::string& method = "GET") {
    return Client(address(), path, fields, method).get();
  }
  // As whoever follows the log does.
  void purge(std::uint64_t seq, wire::PurgeMode mode, wire::PurgeScope scope, const std::string& value,
             std::int64_t time_s = 0) {
    PurgeIndex& purges = server_->purges();
    purges.apply(seq, {mode, {{scope, value, ""}}}, time_s != 0 ? time_s : loop_->clock().wall_ms() / 1000);
    purges.set_applied_seq(seq);
  }

 private:
  std::unique_ptr<EventLoop> loop_;
  std::string text_;
  std::unique_ptr<Server> server_;
};

}  // namespace meridian::edge::live
