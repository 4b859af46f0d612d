#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/fill/asker.h"
#include "edge/fill/fill_board.h"
#include "edge/fill/loop_context.h"
#include "edge/request/body_slices.h"
#include "edge/request/caller.h"
#include "edge/request/early_hints.h"
#include "edge/request/fill_finder.h"
#include "edge/request/fill_seat.h"
#include "edge/request/form_choice.h"
#include "edge/request/hop_service.h"
#include "edge/request/limit_check.h"
#include "edge/request/request_state.h"
#include "edge/request/response.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Gets a response from the origin: by a fetch of the request's own, or by one that several requests share.
// Decides what the answer means for this request, and passes the request's body on.
class Forwarding final : public FillReader, public FetchAsker {
 public:
  Forwarding(LoopContext& context, RequestState& state, Caller& caller, LimitCheck& limit_check,
             HopService& hops, FillFinder& finder, BodySlices& slices, Response& response, FormChoice& forms,
             StepWalker& walker);

  // Joins a running fetch or starts one.
  Step ask();
  // Answers from the fetch, whose head is there.
  Step stream();
  // Where the response comes from, once it is asked for.
  FillSeat& seat() { return seat_; }

  // More of the request's body.
  void take_body(std::string_view bytes, bool last, const http::FieldList& trailers);
  // The origin's end of a tunnel, after a 101.
  struct Upgrade {
    std::unique_ptr<Stream> origin;
    Slice early;        // bytes from the origin that came behind its head
    std::string block;  // field lines of the response
  };
  Upgrade take_upgrade() { return std::move(upgrade_); }

  // Does not wait for the response any more.
  void leave();
  // The request is over: the fetch goes on without it, where others need it.
  void forget();
  void reset();

 private:
  // FillReader
  void on_fill_progress() override;
  // FetchAsker
  void on_informational(const http::ResponseHead& head) override { hints_.pass_on(head); }
  void on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> origin, Slice early) override;
  void on_request_writable() override { state_.exchange->read_body(); }
  void on_phases(const upstream::Phases& phases) override { state_.outcome.phases = phases; }
  std::string trailers_for(const Error& error) override;
  void on_fetch_gone() override { fetch_ = nullptr; }

  Step ask_shared();
  Step ask_alone(bool may_store);
  std::optional<Step> turn_away();
  bool follow(std::shared_ptr<Fill> fill);
  Step lead(std::shared_ptr<Fill> fill, bool is_shared, bool may_store);
  Step settle();
  Step use_stale(std::string_view why);
  Step stop_waiting();
  Step take_object();
  Step ask_again();

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  LimitCheck& limits_;
  HopService& hops_;
  FillFinder& finder_;
  BodySlices& slices_;
  Response& response_;
  FormChoice& forms_;
  StepWalker& walker_;
  FillSeat seat_;
  EarlyHints hints_;
  Timer wait_timer_;                 // ends the wait for the response's head: see stop_waiting()
  OriginFetch* fetch_ = nullptr;     // owned by its loop; set while the request's body may flow to it
  std::uint64_t body_bytes_ = 0;     // of the request's body, so far
  bool asks_for_own_range_ = false;  // though the whole is being fetched
  Upgrade upgrade_;
};

}  // namespace meridian::edge
