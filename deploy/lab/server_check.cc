#include "deploy/lab/server_check.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <charconv>

#include "lib/net/address.h"

namespace meridian::lab {
namespace {

// Returns a connected socket with one-second send and receive timeouts, or -1 on failure.
int connect_to(const LabNetwork& network, const std::string& ip, unsigned port) {
  const LabNetwork::NamespaceGuard stay(network);
  const auto address = SocketAddress::from_ip(ip, static_cast<std::uint16_t>(port));
  if (!stay.is_entered() || !address) return -1;
  const int fd = socket(address->family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval second{1, 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &second, sizeof second);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof second);
  if (connect(fd, address->as_sockaddr(), address->sockaddr_size()) == 0) return fd;
  close(fd);
  return -1;
}

}  // namespace

bool accepts_connections(const LabNetwork& network, const std::string& ip, unsigned port) {
  const int fd = connect_to(network, ip, port);
  if (fd >= 0) close(fd);
  return fd >= 0;
}

int send_http_get(const LabNetwork& network, const std::string& ip, unsigned port, const std::string& host,
                  const std::string& path) {
  const int fd = connect_to(network, ip, port);
  const std::string request = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
  // Ignore send errors; they show up as a missing response.
  if (fd >= 0) send(fd, request.data(), request.size(), MSG_NOSIGNAL);
  return fd;
}

int read_response_status(int connection) {
  if (connection < 0) return 0;
  constexpr std::string_view kBegin = "HTTP/1.1 200";
  std::string answer;
  char piece[256];
  for (ssize_t size; answer.size() < kBegin.size() && (size = recv(connection, piece, sizeof piece, 0)) > 0;)
    answer.append(piece, static_cast<std::size_t>(size));
  close(connection);
  int status = 0;
  if (answer.size() >= kBegin.size()) std::from_chars(answer.data() + 9, answer.data() + 12, status);
  return status;
}

}  // namespace meridian::lab
