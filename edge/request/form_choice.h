#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "edge/fill/loop_context.h"
#include "edge/forms/form_head.h"
#include "edge/forms/stored_forms.h"
#include "edge/request/body_outlet.h"
#include "edge/request/caller.h"
#include "edge/request/fill_seat.h"
#include "edge/request/old_copy.h"
#include "edge/request/request_state.h"
#include "edge/request/response.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Chooses the form in which a client gets a response, waits for it, and begins the response with it
// (docs/compression.md). Takes part where the site compresses, and for every packed response.
class FormChoice {
 public:
  FormChoice(LoopContext& context, RequestState& state, Caller& caller, Response& response,
             BodyOutlet& outlet, StepWalker& walker);

  // Before the lookup: a request that needs the plain form loses its Accept-Encoding, so that hot copies and
  // other edges give it that form too.
  void edit_request();
  // Answers with the request's object.
  Step begin_object();
  // Answers from the fill at this seat, whose head is `source`.
  Step begin_fill(FillSeat& seat, const Response::Source& source);
  // Step::kForm: continues when the awaited event may have happened.
  Step go_on();
  // The request is over.
  void reset() {
    if (phase_ != Phase::kIdle) forget();
  }

 private:
  enum class Phase : std::uint8_t {
    kIdle,
    kBody,     // waits for the end of a fill that is being stored
    kOldCopy,  // waits for the search of a delta's dictionary
    kForm,     // waits for the form maker
    kChosen,
  };
  const config::CompressionConfig& limits() const { return state_.view->table->config().compression; }
  Step begin();
  void read_source();
  bool is_known_to_client();
  coding::Coding choose_coding();
  Step await_body();
  Step stream();
  Step begin_stored();
  Step find_or_order();
  Ref<const Object> find(const FormName& name);
  Step take_made(Ref<const Object> form);
  Step without_delta();
  Step send_any();
  Step send_form(Ref<const Object> form);
  Step send_plain();
  void count_hit(const BodyNote& note);
  // The client does not get the best form that it accepts: tells the metrics and the access log why.
  void skip(stats::Uncompressed reason);
  void skip(stats::Limit limit);
  Step stop_waiting();
  void end_wait();
  void forget();

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  Response& response_;
  BodyOutlet& outlet_;
  StepWalker& walker_;
  Phase phase_ = Phase::kIdle;
  Response::Source source_;
  FillSeat* seat_ = nullptr;    // nullptr: the request's object has the body
  std::shared_ptr<Fill> fill_;  // source_ views its head
  FormHead head_;
  FormHead::Changes changes_;
  coding::Accepted accepted_;
  FormName name_;  // of the form that is wanted
  std::unique_ptr<OldCopy> old_copy_;
  std::shared_ptr<bool> order_;  // lives while the request waits for the form maker
  Timer timer_;
  std::string text_;  // scratch
};

}  // namespace meridian::edge
