#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "config/schema/edge_config.h"
#include "edge/control/secret_folder.h"
#include "lib/base/logger.h"
#include "lib/net/loop/loop_thread.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/recovery/hold_reporter.h"

namespace meridian::edge {

// The secrets of the fleet, as a control node has last described them.
struct ReceivedSecrets {
  std::shared_ptr<const SecretValues> values;  // nullptr if they have not changed
  std::uint64_t config_version = 0;            // the secrets suffice for all versions up to this one
};

// Follows the control plane's stream of secrets (lib/wire/secret.h) on a thread of its own. Stores secrets
// that have no file yet, so that thousands of them do not stall the main thread. Never replaces a file.
class SecretStreamClient {
 public:
  struct Dependencies {
    config::ControlLinkConfig link;
    ControlNodeClients::Options nodes;  // with the edge's certificate
    SecretFolder folder;
    std::function<void(ReceivedSecrets)> on_received;  // called on the client's thread
    Logger logger;
  };
  [[nodiscard]] static Result<std::unique_ptr<SecretStreamClient>> start(Dependencies parts);
  SecretStreamClient(const SecretStreamClient&) = delete;
  SecretStreamClient& operator=(const SecretStreamClient&) = delete;

 private:
  SecretStreamClient(Dependencies parts, std::unique_ptr<EventLoop> loop);
  void open_stream();
  void on_head(const http::ResponseHead& head);
  // Keeps the stored secrets, and reports them until a node releases them.
  void hold_secrets();
  void on_hold_answer(const recovery::HoldAnswer& answer);
  void store_mark(std::string_view text);
  void on_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> handle_line(std::string_view line);
  void on_stream_lost(const std::string& why);

  const Dependencies deps_;
  const std::unique_ptr<EventLoop> loop_;
  const std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<ControlNodeClients> servers_;
  std::unique_ptr<recovery::HoldReporter> hold_reporter_;
  std::optional<recovery::HistoryMark> mark_;
  std::unique_ptr<AsyncOperation> stream_;
  Timer reconnect_;
  std::size_t server_ = 0;
  std::uint64_t tries_ = 0;
  std::string partial_line_;
  SecretValues values_;  // received on the current stream
  std::uint64_t config_version_ = 0;
  std::string logged_error_;
  LoopThread thread_;
};

}  // namespace meridian::edge
