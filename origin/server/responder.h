#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/http/server.h"
#include "origin/server/body_pump.h"
#include "origin/server/generated.h"
#include "origin/server/services.h"
#include "origin/server/target_path.h"

namespace meridian::origin {

// Answers one request: faults that come before the head, then the resource, then its body. On the exchange's
// loop; owned by the worker, which is told when it has ended.
class Responder final : public http::ExchangeHandler {
 public:
  using FinishedCallback = std::function<void(Responder&)>;
  Responder(http::Exchange& exchange, WorkerContext& services, FinishedCallback ended);
  void start();

  void on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) override;
  void on_drained() override;
  void on_closed(bool completed) override;

 private:
  void inject_fault_or_route();
  void route();
  void serve_generated();
  void serve_file();
  void on_file_lookup_done(Result<FileLookupResult> found);
  void send_after_delay(PreparedResponse answer);
  void send_response(PreparedResponse answer);
  PreparedResponse build_file_response(FileLookupResult found);
  std::string path_for_rules() const;
  std::string make_boundary();
  void count_faults();
  void write_access_log(int status);

  http::Exchange& exchange_;
  WorkerContext& services_;
  FinishedCallback ended_;
  TargetPath target_;
  FaultPlan plan_;
  BodyDigest body_;
  std::optional<BodyPump> pump_;
  std::optional<PreparedResponse> delayed_response_;  // behind its own delay
  Timer timer_;
  int status_ = 0;
  bool hung_ = false;
  bool closed_ = false;
  std::shared_ptr<void> alive_ = std::make_shared<char>();
};

}  // namespace meridian::origin
