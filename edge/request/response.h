#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/fill/loop_context.h"
#include "edge/request/body_outlet.h"
#include "edge/request/caller.h"
#include "edge/request/hop_service.h"
#include "edge/request/part_match.h"
#include "edge/request/request_state.h"
#include "edge/store/slice_plan.h"
#include "lib/http/message.h"

namespace meridian::edge {

// The head of a request's response: the whole, a range of it, 304, or an answer of the edge's own. Every
// function that sends one returns the step that follows: kBody, or kFinish where no body is to come.
class Response {
 public:
  Response(LoopContext& context, RequestState& state, Caller& caller, HopService& hops, BodyOutlet& outlet)
      : context_(context), state_(state), caller_(caller), hops_(hops), outlet_(outlet) {}

  // The response to answer with: of a stored object, or of a running fill.
  struct Source {
    int status = 200;
    std::string_view phrase;           // the reason phrase; empty: the usual one
    std::string_view block;            // field lines
    std::int64_t response_time_s = 0;  // when the response came, wall clock
    std::int64_t age_s = 0;            // 0: no Age field
    std::optional<std::uint64_t> length;
    bool no_body = false;
    bool is_flowing = false;     // the body can be sent only in the order in which it comes
    bool is_whole_only = false;  // Range does not count
  };
  Step begin(const Source& source);
  // The request's object as a source; valid until the next call.
  Source describe_object();
  // With the range that a stored part (206) holds.
  Step begin_part(const PartMatch& part);
  // 304 for a response with these field lines.
  Step send_not_modified(std::string_view block, std::int64_t age_s);

  Step send_error();
  // Sends the redirect that the site, or one of its rules, sets for this request.
  Step send_redirect();
  Step send_redirect(int status, std::string_view location);
  // Redirects the client to its own region.
  Step send_to_region();
  // Answers an OPTIONS that must go no further than this edge (RFC 9110 section 7.6.2).
  Step send_options();
  Step send_text(int status, std::string_view type, std::string_view body);
  // The field lines of a 101, with the site's `response_headers` and HSTS.
  std::string edit_upgrade(std::string block) const;

 private:
  std::optional<Step> begin_selected(const Source& source);
  std::optional<Step> begin_range(const Source& source, const http::FieldList& fields);
  Step send_not_modified(const http::FieldList& fields, std::int64_t age_s);
  void send(int status, std::string_view block, std::optional<std::uint64_t> length, std::int64_t age_s,
            std::string_view phrase = {});
  Step send_call_error();
  void begin_own(int status);
  void send_own(std::optional<std::uint64_t> length);
  void edit_own(const config::HeaderValues::Value& edits);
  void start_own(std::optional<std::uint64_t> length);
  void append_cache_status(std::int64_t ttl_s);
  bool edits_headers() const;
  const config::HeaderValues::Value& header_edits() const;

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  HopService& hops_;
  BodyOutlet& outlet_;
  std::string lines_;      // that the edge adds, or sends of its own
  std::string head_text_;  // of the object, made whole
  std::string edited_;     // the head as the site's `response_headers` make it
  std::string private_;    // the head for a client that had to prove its access
};

// Which bytes of a stored body with these fields the response will hold, as Response::begin() decides.
std::vector<Span> requested_spans(const RequestState& state, const http::FieldList& fields,
                                  std::int64_t now_s);

}  // namespace meridian::edge
