#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "config/edge_config.h"
#include "edge/access/key_source.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Keeps the keys and users of all sites up to date, on a thread of its own, so that no request waits for a
// disk or an issuer. The thread begins with the first source. Created, used and destroyed on the main thread.
class KeyReloader {
 public:
  using Say = std::function<void(const std::string&)>;  // any thread
  explicit KeyReloader(Say say);
  ~KeyReloader();
  KeyReloader(const KeyReloader&) = delete;
  KeyReloader& operator=(const KeyReloader&) = delete;

  KeySourceRegistry& key_registry() { return key_registry_; }
  // The sites of this configuration have opened their sources.
  void apply_config(const config::EdgeConfig& config);
  // Blocks until each key set has been asked for once, or for a few seconds. So a process that takes over
  // from another one refuses no token for lack of keys.
  void await_first_fetches();
  // How many sources could not be read at the last attempt.
  std::size_t failing_source_count();

 private:
  class WatcherSet;

  const Say say_;
  KeySourceRegistry key_registry_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<WatcherSet> watches_;
  std::thread thread_;
};

}  // namespace meridian::edge
