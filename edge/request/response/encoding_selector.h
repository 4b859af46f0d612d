#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "edge/encodings/stored_variants.h"
#include "edge/encodings/variant_headers.h"
#include "edge/fill/loop_context.h"
#include "edge/request/cache/dictionary_lookup.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_delivery.h"
#include "edge/request/response/response_sender.h"
#include "lib/base/cancellation.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Selects the content coding of a response, waits for that encoded variant, and starts its delivery; see
// docs/serve/compression.md. Used if the site enables compression, and for every response that is stored
// compressed or may need decompression.
class EncodingSelector {
 public:
  EncodingSelector(LoopContext& context, const RequestState& request_state, RequesterInfo& caller,
                   ResponseSender& response, ResponseDelivery& delivery, FillSubscription& fill,
                   RequestOutcome& outcome, StepRunner& runner);

  // Set the response to encode, from the cache or from a fill. Both functions return Step::kEncode.
  Step set_cached_response_to_encode(const ResponseSender::Head& head, Ref<const Object> object,
                                     ResumingBodySource::Kind kind);
  Step set_fetched_response_to_encode(const ResponseSender::Head& head);
  // Selects the coding and sends the response, or waits for the body or the variant (Step::kEncode).
  Step run_encode_step();
  // Returns true for a hot copy that its owner has compressed, if the client's range counts the origin's
  // bytes.
  bool is_unusable_peer_variant(const Object& object) const;
  void reset() {
    if (phase_ != Phase::kIdle) release_response();
  }

 private:
  enum class Phase : std::uint8_t {
    kIdle,
    kStart,
    kBody,        // waiting for the whole body of a cacheable response to arrive
    kDictionary,  // waiting for the lookup of a delta's dictionary
    kVariant,     // waiting for the encoder threads to create the variant
    kSelected,
  };
  const config::CompressionConfig& compression_config() const {
    return request_state_.edge_config().compression;
  }
  Step negotiate_coding_and_send();
  std::optional<Step> try_send_decompressed();
  void plan_variant_header_changes();
  bool matches_if_none_match();
  coding::Coding choose_coding();
  Step await_body();
  Step stream_stored_body();
  Step stream_large_body();
  Step stream_compressed();
  Step select_stored_variant();
  Step find_or_request_variant();
  Ref<const Object> find_variant(const EncodedVariantId& name);
  Step on_variant_created(Ref<const Object> variant);
  Step fall_back_to_non_delta_coding();
  Step send_available_variant();
  Step send_variant(Ref<const Object> variant);
  Step send_uncompressed();
  void count_variant_hit(const BodyEncodingInfo& info);
  // Records why the client does not get the best coding that it accepts.
  void record_skip_reason(stats::Uncompressed reason);
  void record_skip_reason(stats::Limit limit);
  Step on_wait_timeout();
  void cancel_wait();
  void release_response();
  Step release_response_unless_waiting(Step next);

  LoopContext& context_;
  const RequestState& request_state_;
  RequesterInfo& caller_;
  ResponseSender& response_;
  ResponseDelivery& delivery_;
  FillSubscription& subscription_;
  RequestOutcome& outcome_;
  StepRunner& runner_;
  Phase phase_ = Phase::kIdle;
  ResponseSender::Head source_;
  Ref<const Object> object_;  // the cached object with the body; empty while the body comes from the fill
  ResumingBodySource::Kind kind_ = ResumingBodySource::Kind::kComplete;
  std::shared_ptr<Fill> fill_;  // keeps alive the response head that `source_` points into
  VariantHeaders head_;
  VariantHeaders::HeaderChanges changes_;
  coding::AcceptedCodings accepted_;
  EncodedVariantId variant_id_;  // the wanted encoded variant
  std::unique_ptr<DictionaryLookup> dictionary_;
  // Set while the request waits for the encoder threads.
  std::optional<CancellationSource> cancellation_;
  Timer timer_;
  std::string text_;  // scratch buffer
};

}  // namespace meridian::edge
