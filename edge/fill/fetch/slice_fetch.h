#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "edge/fill/chains/response_rules.h"
#include "edge/fill/collapsing/fill_dispatcher.h"
#include "edge/fill/fetch/fetch_context.h"
#include "edge/fill/fetch/fetch_requester.h"
#include "edge/fill/fetch/origin_request.h"
#include "edge/fill/fetch/running_fetches.h"
#include "edge/fill/storing/fill_memory_reservation.h"
#include "edge/fill/storing/revalidation.h"
#include "edge/store/slice_cache_writer.h"
#include "edge/store/slice_plan.h"
#include "lib/net/loop/event_loop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// Fetches one slice that is missing from the body of a cached response (docs/internals/storage.md). All
// requests that wait for the slice share the fetch. Every response must have the cached response's validator.
// An interrupted fetch resumes with the remaining range. Owned by its event loop; outlives the request that
// started it.
class SliceFetch final : public LoopOwnedFetch, public upstream::FetchHandler, public FillProducer {
 public:
  // `plan.stale` is the cached response and `span` the byte range to fetch. `keep` is true if the slice may
  // be stored.
  SliceFetch(LoopContext& context, std::shared_ptr<const SiteView> view, std::size_t site_index,
             FetchPlan&& plan, std::shared_ptr<Fill> fill, const ByteSpan& span, bool may_store);
  ~SliceFetch() override;

  void start(ClientRequestView&& request);

 private:
  // Implementation of upstream::FetchHandler.
  void on_informational(const http::ResponseHead&) override {}
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(SharedBytes bytes) override;
  void on_done(const http::FieldList& trailers) override;
  void on_error(const Error& error) override;
  void on_request_writable() override {}
  void on_upgraded(const http::ResponseHead&, std::unique_ptr<Stream>, SharedBytes) override {}
  // Implementation of FillProducer.
  void on_readers_changed() override;

  // Returns the byte range that has not arrived yet.
  ByteSpan remaining_range() const { return {span_.begin + scope_.fill->body().size(), span_.end}; }
  SliceResponseKind validate_response(const http::ResponseHead& head, std::optional<std::uint64_t> length,
                                      Revalidation::SliceSharing& sharing);
  bool may_be_outdated_copy(const http::ResponseHead& head) const;
  void publish_head(bool for_all);
  void append(SharedBytes bytes);
  void publish_buffered_body();
  void stop_storing(http::NotStoredReason reason);
  bool try_resume(const Error& error);
  void schedule_origin_request(std::int64_t delay_ms);
  void request_remaining_range();
  void reject_response(SliceResponseKind answer, bool is_whole_body = false);
  void fail(const Error& error, std::optional<stats::Refetch> remedy = {});
  void close_and_unregister();

  FetchContext scope_;
  const ByteSpan span_;
  const bool may_store_;
  OriginRequest request_;
  const ResponseCachingRules rules_;
  Revalidation revalidation_;
  FillMemoryReservation memory_;
  std::optional<SliceCacheWriter> tee_;  // writes the slice to the cache; nullopt if the slice is not stored

  // A response without Content-Length is buffered here until its end proves that it has the requested size.
  struct BufferedResponse {
    bool is_for_all = false;
    std::vector<SharedBytes> pieces = {};
    std::uint64_t bytes = 0;
  };
  std::optional<BufferedResponse> unverified_;
  bool is_head_published_ = false;  // true once the response head has been published to readers
  bool paused_ = false;
  bool ended_ = false;
  unsigned resumes_ = 0;
  std::optional<Timer> resume_timer_;
  std::unique_ptr<upstream::UpstreamFetch> fetch_;
};

}  // namespace meridian::edge
