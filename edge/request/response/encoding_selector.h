#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "edge/fill/loop_context.h"
#include "edge/forms/form_head.h"
#include "edge/forms/stored_forms.h"
#include "edge/request/cache/dictionary_lookup.h"
#include "edge/request/client/caller.h"
#include "edge/request/request_facts.h"
#include "edge/request/response/delivery.h"
#include "edge/request/response/response.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Call this before the lookup. A request that needs the plain body loses its Accept-Encoding, so that hot
// copies and other edges give it that body too.
void prepare_for_compression(RequestFacts& facts);

// Selects the content coding of a response, waits for that encoded variant (a "form" in edge/forms), and
// starts its delivery; see docs/serve/compression.md. It is used if the site compresses, and for every response
// that is stored compressed.
class EncodingSelector {
 public:
  EncodingSelector(LoopContext& context, const RequestFacts& facts, Caller& caller, Response& response,
                   Delivery& delivery, FillSubscription& fill, RequestOutcome& outcome, StepRunner& runner);

  // These set the response to encode, and return Step::kEncode.
  Step use_object(const Response::Head& head, Ref<const Object> object, ResumingSource::Kind kind);
  Step use_fill(const Response::Head& head);
  // Step::kEncode
  Step run();
  void reset() {
    if (phase_ != Phase::kIdle) clear();
  }

 private:
  enum class Phase : std::uint8_t {
    kIdle,
    kStart,
    kBody,        // waits for the end of a fill that is being stored
    kDictionary,  // waits for the lookup of a delta's dictionary
    kForm,        // waits for the form maker
    kSelected,
  };
  const config::CompressionConfig& limits() const { return facts_.edge_config().compression; }
  Step begin();
  void inspect_head();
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
  // Records why the client does not get the best coding that it accepts.
  void skip(stats::Uncompressed reason);
  void skip(stats::Limit limit);
  Step stop_waiting();
  void end_wait();
  void clear();
  Step after_event(Step next);

  LoopContext& context_;
  const RequestFacts& facts_;
  Caller& caller_;
  Response& response_;
  Delivery& delivery_;
  FillSubscription& subscription_;
  RequestOutcome& outcome_;
  StepRunner& runner_;
  Phase phase_ = Phase::kIdle;
  Response::Head source_;
  Ref<const Object> object_;  // has the body; empty while the fill has it
  ResumingSource::Kind kind_ = ResumingSource::Kind::kComplete;
  std::shared_ptr<Fill> fill_;  // source_ views its head
  FormHead head_;
  FormHead::Changes changes_;
  coding::Accepted accepted_;
  FormName name_;  // of the form that is wanted
  std::unique_ptr<DictionaryLookup> dictionary_;
  std::shared_ptr<bool> order_;  // lives while the request waits for the form maker
  Timer timer_;
  std::string text_;  // scratch
};

}  // namespace meridian::edge
