#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "edge/sites/site_table.h"
#include "edge/worker/checked_path_request.h"
#include "lib/http/endpoints/server.h"

namespace meridian::edge {

// Answers the requests of outside checks (lib/wire/outside_check.h) on one worker's loop.
//
// Anybody can send such a request. So checks of one site share a running request for its path, and reuse the
// result for a quarter of the checks' interval. That bounds the load on the origin.
class OutsideCheckResponder {
 public:
  // `on_path_failed` receives the config::site_host_hash() of a site whose path has failed.
  OutsideCheckResponder(RequestPool& pool, std::function<void(std::uint64_t)> on_path_failed)
      : pool_(pool), on_path_failed_(std::move(on_path_failed)) {}

  void respond(http::Exchange& exchange, const SiteTable& sites, bool is_stopping);
  // Cancels the running requests. Call after the client connections have been destroyed.
  void clear() { paths_.clear(); }

 private:
  // A check that waits for the status of a path.
  class WaitingCheck final : public http::ExchangeHandler {
   public:
    WaitingCheck(http::Exchange& exchange, std::list<WaitingCheck>& list)
        : exchange_(exchange), list_(list) {}
    http::Exchange& exchange() const { return exchange_; }

   private:
    void on_request_body(std::string_view, bool, const http::FieldList&) override {}
    void on_drained() override {}
    void on_closed(bool) override {
      list_.remove_if([this](const WaitingCheck& each) { return &each == this; });
    }

    http::Exchange& exchange_;
    std::list<WaitingCheck>& list_;
  };
  struct PathState {
    std::string answer;
    std::int64_t expires_ms = 0;
    std::unique_ptr<CheckedPathRequest> running;
    std::list<WaitingCheck> waiting;
  };
  void respond_with_path_status(http::Exchange& exchange, const config::SiteConfig& site,
                                const config::OutsideChecksConfig& settings);
  static void finish_path_request(PathState& state, const std::string& answer);

  RequestPool& pool_;
  const std::function<void(std::uint64_t)> on_path_failed_;
  std::map<std::pair<std::string, bool>, PathState> paths_;  // by site, and by whether the check uses TLS
};

}  // namespace meridian::edge
