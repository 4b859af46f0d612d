#pragma once

#include <list>
#include <string>

#include "edge/limits/rate_counts.h"
#include "lib/http/server.h"

namespace meridian::edge::limits {

// Reads the messages in which other edges tell their counts. These are not requests to a site: they are
// neither logged nor counted, and never refused for overload. One per worker; outlives its connections.
class CountInbox {
 public:
  explicit CountInbox(RateCounts& counts) : counts_(counts) {}

  // Answers the exchange if it is such a message. The caller knows that an edge has sent it.
  bool take(http::Exchange& exchange);

 private:
  class Letter final : public http::ExchangeHandler {
   public:
    Letter(CountInbox& inbox, http::Exchange& exchange, std::string edge)
        : inbox_(inbox), exchange_(exchange), edge_(std::move(edge)) {}
    void read();

   private:
    void on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) override;
    void on_drained() override {}
    void on_closed(bool completed) override;
    void answer(int status);

    CountInbox& inbox_;
    http::Exchange& exchange_;
    const std::string edge_;
    std::string text_;
  };

  RateCounts& counts_;
  std::list<Letter> letters_;
};

}  // namespace meridian::edge::limits
