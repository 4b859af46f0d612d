#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/http/message.h"
#include "lib/http/server.h"
#include "lib/net/blocking_thread.h"
#include "lib/net/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::http {

// The format of /metrics that a client wants, by its Accept and Accept-Encoding (RFC 9110 section 12.5).
struct MetricsFormat {
  stats::TextFormat format = stats::TextFormat::kPrometheus;
  bool has_gzip = false;
  bool operator==(const MetricsFormat&) const = default;
};
// The Prometheus text format is for everybody who does not prefer OpenMetrics.
MetricsFormat negotiate_metrics_format(const FieldList& fields);

// An answer with all metrics of a program.
struct MetricsPage {
  SharedBytes text;
  std::string_view type;
  std::string_view fields;  // further ones (append_field)
};

// Answers scrapes. The sources of the registry are read on the loop, which is quick; the text is made on a
// thread of its own, which begins with the first scrape, so that the loop is not blocked. Scrapes that come
// while one runs share the next one, so there is never more than one at a time, and no client gets numbers
// from before it asked. On one loop; the registry outlives it.
class MetricsRenderer {
 public:
  using PageCallback = std::function<void(const MetricsPage&)>;

  MetricsRenderer(EventLoop& loop, stats::Registry& registry) : loop_(loop), registry_(registry) {}
  MetricsRenderer(const MetricsRenderer&) = delete;
  MetricsRenderer& operator=(const MetricsRenderer&) = delete;

  // Calls `ready` once, later, on the loop; never when this has been destroyed.
  void request_page(MetricsFormat kind, PageCallback ready);

 private:
  struct PendingScrape {
    MetricsFormat kind;
    PageCallback ready;
  };
  void scrape();

  EventLoop& loop_;
  stats::Registry& registry_;
  std::vector<PendingScrape> waiting_;
  bool is_running_ = false;
  std::unique_ptr<BlockingThread> thread_;
};

// Sends the page as the whole answer of an exchange.
void send_metrics_page(Exchange& exchange, const MetricsPage& page);

}  // namespace meridian::http
