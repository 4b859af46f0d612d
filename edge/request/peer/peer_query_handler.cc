#include "edge/request/peer/peer_query_handler.h"

#include <optional>
#include <string>
#include <string_view>

#include "edge/control/control_thread.h"
#include "edge/store/hot_object_lister.h"
#include "lib/wire/event.h"
#include "lib/wire/hot_object.h"
#include "lib/wire/parameters.h"

namespace meridian::edge {

Step PeerQueryHandler::handle_query() {
  const std::string_view path = request_state_.head().path;
  const bool asks_for_hot_objects =
      path == wire::HotObject::kPath && request_state_.head().method == http::Method::kGet;
  if (asks_for_hot_objects && context_.hot_object_lister() != nullptr) return send_hot_list();
  const std::size_t mark = path.find('?');
  const auto query = mark == std::string_view::npos ? std::string_view() : path.substr(mark + 1);
  constexpr std::string_view kAfter = "after=", kChain = "&chain=";
  const std::size_t chain_at = query.find(kChain);
  const bool is_whole = path.substr(0, mark) == NeighbourEventFetcher::kPath && query.starts_with(kAfter) &&
                        chain_at != std::string_view::npos &&
                        request_state_.head().method == http::Method::kGet;
  const auto seq = is_whole ? wire::parse_number(query.substr(kAfter.size(), chain_at - kAfter.size()))
                            : std::optional<std::uint64_t>();
  const auto chain = wire::parse_chain_checksum(is_whole ? query.substr(chain_at + kChain.size()) : "");
  if (!seq || !chain || context_.control_thread() == nullptr)
    return response_.send_text(404, "text/plain", "this edge does not serve this path to other edges\n");
  context_.control_thread()->fetch_events_after(
      {*seq, *chain}, context_.loop(),
      [this, wait = cancellation_.emplace().token()](const std::optional<std::string>& events) {
        if (wait.is_cancelled()) return;
        cancellation_.reset();
        runner_.resume(
            events ? response_.send_text(200, "application/x-ndjson", *events)
                   : response_.send_text(404, "text/plain", "this edge no longer keeps these events\n"));
      });
  return Step::kWait;
}

Step PeerQueryHandler::send_hot_list() {
  context_.hot_object_lister()->request_hot_list(
      context_.loop(), [this, wait = cancellation_.emplace().token()](const HotObjectLister::Text& text) {
        if (wait.is_cancelled()) return;
        cancellation_.reset();
        runner_.resume(response_.send_text(200, "application/x-ndjson", *text));
      });
  return Step::kWait;
}

}  // namespace meridian::edge
