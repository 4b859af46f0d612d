#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/body/buffered_body_source.h"
#include "edge/encodings/variant_headers.h"
#include "edge/request/cache/cache_transaction.h"
#include "edge/request/esi/esi_assembler.h"
#include "edge/request/esi/esi_body_reader.h"
#include "edge/request/esi/esi_headers.h"
#include "edge/request/esi/esi_streaming_source.h"

namespace meridian::edge {

// Runs Step::kEsi; see docs/serve/esi.md. Scans the response that CacheTransaction holds. A response without
// markup goes back to that transaction. Otherwise the page is assembled in memory before its head is sent,
// because status and cache headers depend on every fragment. A page that is too large or too slow for that is
// assembled while it streams, with the strictest cache headers.
class EsiProcessor final : private BodyListener {
 public:
  EsiProcessor(LoopContext& context, RequestPool& pool, RequestState& request_state, RequesterInfo& caller,
               CacheTransaction& cache, RequestOutcome& outcome, Rejection& refusal, StepRunner& runner);

  Step run();
  // Prepares for the next request. Call while the request's exchange is still set.
  void reset();

 private:
  void on_body_ready() override { runner_.resume(phase_ == Phase::kSent ? Step::kBody : Step::kEsi); }
  Step inspect_head();
  bool is_worth_scanning(std::optional<std::uint64_t> length) const;
  Step refetch_whole_body();
  bool is_marked() const;
  void open_body();
  void restart_decoder();
  Step start_scan();
  Step scan();
  std::shared_ptr<const EsiTemplate> parse_scanned_body(bool is_complete);
  Ref<const Object> scanned_object() const;
  Step handle_oversized_page();
  Step probe();
  Step handle_unreadable_body(bool has_markup);
  void end_scan();
  Step send_scanned_body();
  Step start_streaming();
  Step send_unchanged();
  Step start_assembly(std::shared_ptr<const EsiTemplate> parsed);
  Step assemble();
  Step send_page();
  coding::Coding choose_coding();
  Step fail(std::string cause);
  Step fail_as_too_large();
  Step fail_as_overloaded();
  EsiBudget& budget();

  LoopContext& context_;
  RequestPool& pool_;
  RequestState& request_state_;
  RequesterInfo& caller_;
  CacheTransaction& cache_;
  RequestOutcome& outcome_;
  Rejection& rejection_;
  StepRunner& runner_;

  enum class Phase : std::uint8_t { kIdle, kScanning, kProbing, kAssembling, kSent };
  Phase phase_ = Phase::kIdle;
  bool is_stream_wait_over_ = false;
  ResponseSender::Head head_;
  std::shared_ptr<Fill> fill_;  // keeps alive the fetched head that `head_` points into
  http::FieldList fields_;      // the parsed `head_.block`
  EsiLikelihood likelihood_ = EsiLikelihood::kNone;
  EsiBudget own_budget_;     // unused in a fragment's request
  BufferedBodySource body_;  // first the scanned body, then the assembled page
  std::optional<EsiBodyDecoder> decoder_;
  std::optional<EsiBodyReader> reader_;
  std::optional<EsiSegmentReader> probe_;  // looks for markup in a stored body that is too large to be held
  std::unique_ptr<EsiStreamingSource> stream_;
  Timer stream_timer_;
  EsiAssembler assembler_;
  EsiCachePolicy policy_;
  std::string lines_;
  VariantHeaders page_headers_;
};

}  // namespace meridian::edge
