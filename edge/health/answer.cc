#include "edge/health/answer.h"

#include <string>
#include <string_view>

namespace meridian::edge {

void respond_to_health_probe(http::Exchange& exchange, const wire::EdgeHealthHeader& condition,
                             const http::AltSvcAdvertiser& alt_svc) {
  static constexpr std::string_view kBody = "this edge serves\n";
  std::string fields = "Content-Type: text/plain\r\nCache-Control: no-store\r\n";
  if (const std::string text = serialize(condition); !text.empty())
    http::append_field(fields, wire::EdgeHealthHeader::kField, text);
  alt_svc.append_header(exchange.local_address(), exchange.request().authority, exchange.loop().now_ms(),
                        fields);
  const std::string_view blocks[] = {fields};
  http::OutgoingResponseHead start;
  start.blocks = blocks;
  start.has_length = true;
  start.length = kBody.size();
  exchange.send_head(start);
  if (exchange.request().method != http::Method::kHead) exchange.send_body(SharedBytes::copy_of(kBody));
  exchange.finish();
}

}  // namespace meridian::edge
