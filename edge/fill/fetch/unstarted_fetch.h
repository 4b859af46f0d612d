#pragma once

#include <string_view>

#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A fetch that sends nothing, for a request that has no route.
class UnstartedFetch : public upstream::UpstreamFetch {
 public:
  void send_body(std::string_view) override {}
  void finish_body(std::string_view) override {}
  bool can_accept_body_bytes() const override { return false; }
  void pause() override {}
  void resume() override {}
  const upstream::FetchDiagnostics& diagnostics() const override { return diagnostics_; }

 private:
  upstream::FetchDiagnostics diagnostics_;
};

}  // namespace meridian::edge
