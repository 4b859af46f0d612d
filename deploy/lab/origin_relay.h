#pragma once

#include <poll.h>

#include <list>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "deploy/lab/network.h"
#include "lib/base/mutex.h"
#include "lib/net/address.h"

namespace meridian::lab {

// The faults of one origin. Regions are identified by their place.
struct OriginFaults {
  std::set<std::size_t> cut;     // their packets are dropped
  std::set<std::size_t> errors;  // their requests get 500
  bool is_unavailable = false;   // all other requests get 503

  bool operator==(const OriginFaults&) const = default;
};

// A TCP proxy at the address of an origin. The proxy connects the user's app on the host to a region, and
// injects faults that depend on the requesting region. Packets within a region bypass the Router, so the
// Router cannot do that. Runs a thread of its own; destruction closes all connections.
class OriginRelay {
 public:
  struct Target {
    std::vector<SocketAddress> addresses;  // tried in order
    bool is_on_host = false;               // otherwise in the relay's network
  };
  // The network must outlive the relay.
  [[nodiscard]] static Result<std::unique_ptr<OriginRelay>> open(const LabNetwork& network,
                                                                 const SocketAddress& address, Target target,
                                                                 const OriginFaults& faults);
  ~OriginRelay();
  OriginRelay(const OriginRelay&) = delete;
  OriginRelay& operator=(const OriginRelay&) = delete;

  // The faults are in force on return. Connections whose status changes are closed.
  void set_faults(const OriginFaults& faults) EXCLUDES(mutex_);

 private:
  // One socket of a connection, with the bytes that wait to be written to it.
  struct Endpoint {
    int fd = -1;
    std::string output;
    bool has_eof = false;
    bool is_shut_down = false;
  };
  struct Connection {
    Connection() = default;
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    Endpoint client, origin;
    std::size_t region = 0;
    unsigned status = 0;  // the relay answers with this status itself; 0: the origin answers
    bool is_answered = false;
    bool is_connecting = false;
    std::size_t next_address = 0;
  };

  OriginRelay(const LabNetwork& network, Target target, int listener);
  void start();
  void run() EXCLUDES(mutex_);
  std::vector<pollfd> build_poll_set() REQUIRES(mutex_);
  void accept_clients() REQUIRES(mutex_);
  unsigned injected_status(std::size_t region) const REQUIRES(mutex_);
  // These return false if the connection is finished.
  bool connect_next_address(Connection& connection) const;
  bool process_connection(Connection& connection) const;
  static bool send_error_response(Connection& connection);
  static bool forward_data(Endpoint& from, Endpoint& to);

  const LabNetwork& network_;
  const Target target_;
  const int listener_;
  const int wake_fd_;
  // Guards everything that set_faults() changes. Held for one turn of the loop; no call in it blocks for
  // long.
  Mutex mutex_;
  OriginFaults faults_ GUARDED_BY(mutex_);
  std::list<Connection> connections_ GUARDED_BY(mutex_);
  bool is_ending_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace meridian::lab
