#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "edge/fill/asker.h"
#include "edge/fill/body_keeper.h"
#include "edge/fill/fetch_scope.h"
#include "edge/fill/fill_board.h"
#include "edge/fill/hint_learner.h"
#include "edge/fill/origin_request.h"
#include "edge/fill/response_rules.h"
#include "edge/fill/revalidation.h"
#include "edge/fill/running_fetches.h"
#include "lib/base/recycled.h"
#include "lib/http/message.h"
#include "lib/http/range_check.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// One request to the origin: produces a fill, and stores what may be stored. Owned by the loop that started
// it; continues without the request that started it where others read the fill or the cache wants the
// response.
class OriginFetch final : public RunningFetch,
                          public upstream::FetchHandler,
                          public FillProducer,
                          public Recycled<OriginFetch> {
 public:
  OriginFetch(LoopContext& context, std::shared_ptr<const SiteView> view, std::size_t site_index,
              FetchPlan&& plan, std::shared_ptr<Fill> fill);
  ~OriginFetch() override;

  // Sends `request` to the origin. `asker` gets the events of the fetch; nullptr: no request waits for the
  // response, as in a background refresh.
  void start(ClientRequest&& request, FetchAsker* asker);
  // The same for a response that no client has asked for; `asker` is notified when the fetch is over.
  void start_early(ClientRequest&& request, FetchAsker& asker) {
    start(std::move(request), nullptr);
    asker_ = &asker;
  }
  // That asker has gone.
  void leave_alone() { asker_ = nullptr; }

  // Learns the early hints of this page from the response. Call this before start().
  void learn_hints(HintLearner::Visit visit) {
    hints_ = std::make_unique<HintLearner>(scope_, rules_, std::move(visit));
  }

  // The request's body.
  void send_body(std::string_view bytes) {
    if (fetch_) fetch_->send_body(bytes);
  }
  void finish_body(std::string_view trailers);
  bool body_writable() const { return fetch_ && fetch_->writable(); }
  // Ends the fetch with an error of the asker.
  void fail(const Error& error) { on_error(error); }
  // The asker has gone. Without the rest of its request's body there is nothing to wait for.
  void forget_request();
  // The asker has got the stored response. The fetch continues as a background refresh.
  void go_on_behind();

 private:
  // How far the fill is.
  enum class Phase : std::uint8_t {
    kAsking,   // readers know nothing yet
    kHeaded,   // readers have the head, or an error
    kSettled,  // readers have all: only the end of the message is waited for
    kEnded,
  };

  // upstream::FetchHandler
  void on_informational(const http::ResponseHead& head) override;
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(Slice bytes) override;
  void on_done(const http::FieldList& trailers) override;
  void on_error(const Error& error) override;
  void on_request_writable() override;
  void on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> stream, Slice early) override;
  // FillProducer
  void on_readers_changed() override;

  void tell_phases();
  bool check_range(const http::ResponseHead& head, std::optional<std::uint64_t> length);
  void take_not_modified(const http::ResponseHead& head);
  void note_failure();
  bool is_worth_finishing() const;
  void give_up();
  void on_disk_room();
  void finish();
  void end();

  FetchScope scope_;
  OriginRequest request_;
  const ResponseRules rules_;
  Revalidation revalidation_;
  BodyKeeper keeper_;
  http::RangeCheck range_check_;
  std::unique_ptr<HintLearner> hints_;  // nullptr: the response teaches none
  FetchAsker* asker_ = nullptr;
  Phase phase_ = Phase::kAsking;
  bool background_ = false;       // a refresh: no request waits for it
  bool sent_whole_body_ = false;  // of the request
  bool no_body_ = false;          // the response has none
  bool paused_ = false;
  bool is_left_ = false;       // all readers have gone, and the fetch continues
  bool has_all_ = false;       // of the response
  std::string trailer_block_;  // kept while the disk lags
  std::unique_ptr<upstream::Fetch> fetch_;
};

}  // namespace meridian::edge
