#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "edge/body/buffered_body_source.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/esi/esi_fragment.h"
#include "edge/request/esi/esi_target.h"
#include "edge/request/esi/esi_template_cache.h"
#include "edge/request/step.h"

namespace meridian::edge {

// Requests all includes of one template in parallel, applies `alt`, `onerror` and the limits, and joins the
// results. Resumes the request at Step::kEsi when a fragment has ended.
class EsiAssembler {
 public:
  EsiAssembler(LoopContext& context, RequestPool& pool, const RequestState& request_state,
               RequesterInfo& caller, StepRunner& runner);

  void start(std::shared_ptr<const EsiTemplate> parsed, EsiBudget& budget);
  enum class Progress : std::uint8_t { kWaiting, kComplete, kFailed };
  Progress poll();
  // After kFailed, returns the cause.
  const std::string& error() const { return error_; }
  // After kComplete, appends the page to `body`, and adds the fragments' restrictions to `policy`.
  void move_page_to(BufferedBodySource& body, EsiCachePolicy& policy);
  // Cancels the fragments that are still running.
  void reset();

 private:
  enum class State : std::uint8_t { kLoadingSource, kLoadingAlternative, kLoaded, kOmitted };
  void prepare_fragment_request();
  void load(std::size_t index);
  std::string_view check_target(std::string_view target);
  void check_fragment(std::size_t index);
  void handle_failure(std::size_t index, std::string_view cause);
  const std::string& current_url(std::size_t index) const;

  LoopContext& context_;
  RequestPool& pool_;
  const RequestState& request_state_;
  RequesterInfo& caller_;
  DeferredCall on_fragment_done_;
  std::shared_ptr<const EsiTemplate> template_;
  EsiBudget* budget_ = nullptr;
  http::RequestHead base_;  // the URL against which includes are resolved
  http::RequestHead fragment_request_;
  EsiTargetResolver resolver_;
  // Both have the indexes of the template's includes. A fragment is nullptr until one was started there.
  std::vector<State> states_;
  std::vector<std::unique_ptr<EsiFragment>> fragments_;
  std::size_t loading_count_ = 0;
  bool has_failed_fragment_ = false;
  std::string error_;
};

}  // namespace meridian::edge
