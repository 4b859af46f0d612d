#pragma once

#include <string>
#include <string_view>

#include "config/edge_config.h"
#include "edge/telemetry/hidden_query.h"
#include "edge/telemetry/request_record.h"
#include "lib/net/address.h"

namespace meridian::edge {

// Writes records of finished requests, for all outputs that show them: addresses and query parameters are
// hidden as the configuration says. Immutable; any thread.
class RecordWriter {
 public:
  // `edge` and `region` name this edge; either may be empty.
  RecordWriter(std::string edge, std::string region, const config::AccessLogConfig& config)
      : edge_(std::move(edge)),
        region_(std::move(region)),
        addresses_(config.addresses),
        hidden_(config.hide_query) {}

  // Appends one JSON object, without an end of line.
  void json(const RequestRecord& record, std::string& to) const;
  void json(const RefusedRecord& record, std::string& to) const;
  // The same in the Combined Log Format of other web servers.
  void combined(const RequestRecord& record, std::string& to) const;
  void combined(const RefusedRecord& record, std::string& to) const;

  const std::string& edge() const { return edge_; }
  const std::string& region() const { return region_; }
  // A client's address as it may be shown. Empty: not at all.
  std::string shown_address(const std::string& ip) const;
  // A target and a client as filters may know them: what is hidden cannot be searched for.
  std::string_view shown_target(std::string_view target, std::string& memory) const {
    return hidden_.shown(target, memory);
  }
  SocketAddress shown_client(const SocketAddress& client) const;

 private:
  void json_client(const std::string& ip, std::string& to) const;
  void json_place(std::string& to) const;
  void combined_begin(const std::string& ip, std::int64_t wall_ms, std::string& to) const;

  const std::string edge_;
  const std::string region_;
  const config::LogAddresses addresses_;
  const HiddenQuery hidden_;
};

}  // namespace meridian::edge
