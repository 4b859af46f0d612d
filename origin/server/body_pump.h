#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "lib/http/server.h"
#include "lib/net/event_loop.h"
#include "origin/server/body.h"
#include "origin/server/faults.h"

namespace meridian::origin {

// Sends a body to an exchange, no faster than the client accepts it, and applies the faults of the plan. Ends
// the exchange: with finish() at the end, with abort() when the body fails, so that the client cannot take a
// partial body for a complete one, or with the fault's cut. On the exchange's loop; owned by the responder.
class BodyPump {
 public:
  BodyPump(http::Exchange& exchange, std::unique_ptr<BodyProducer> body, std::string trailer_block,
           const FaultPlan& plan);

  // Sends what can be sent now. Call once, and again whenever the exchange has drained.
  void run();
  // Call this when the exchange is closed. The pump then no longer uses it.
  void stop();

 private:
  enum class Step : unsigned char { kContinue, kWait };
  Step step();
  Step request_next_piece();
  Step send_pending();
  Step inject_cut_fault();
  void on_piece(Result<SharedBytes> piece);
  std::size_t allowed_by_rate(std::size_t wanted) const;
  void wait_for_rate();

  http::Exchange& exchange_;
  std::unique_ptr<BodyProducer> body_;
  const std::string trailer_block_;
  FaultPlan plan_;
  SharedBytes pending_;
  std::uint64_t sent_bytes_ = 0;
  std::int64_t started_ms_;
  bool running_ = false;
  bool read_pending_ = false;
  bool ended_ = false;  // the body has no more
  bool stopped_ = false;
  bool hung_ = false;
  Timer timer_;
};

}  // namespace meridian::origin
