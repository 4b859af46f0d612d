#include "edge/peers/peer_hot_list_fetch.h"

#include <algorithm>
#include <utility>

#include "lib/wire/hot_object.h"
#include "lib/wire/peer_headers.h"

namespace meridian::edge {
namespace {

constexpr unsigned kMaxTries = 5;
// Delay before requesting the hot list again. The peer builds its list once for all requesters, so it may be
// ready by then.
constexpr std::int64_t kListRetryMs = 1000;

}  // namespace

PeerHotListFetch::PeerHotListFetch(std::shared_ptr<WorkerPeerConnections> peers, std::uint16_t edge,
                                   std::size_t max_bytes, std::function<void()> done)
    : peers_(std::move(peers)),
      edge_(edge),
      max_bytes_(max_bytes),
      done_(std::move(done)),
      retry_timer_(peers_->loop(), [this] { send_request(); }) {
  send_request();
}

void PeerHotListFetch::send_request() {
  const PeerTable& table = peers_->peer_table();
  ++tries_;
  status_ = 0;
  text_.clear();
  http::RequestHead head;
  head.method_name = "GET";
  head.path = wire::HotObject::kPath;
  std::string lines;
  const wire::PeerRequestHeader peer_header{.edge = table.self_name(), .region = table.region()};
  http::append_field(lines, wire::PeerRequestHeader::kField, wire::serialize(peer_header).value_or(""));
  upstream::UpstreamRequest request;
  request.head = &head;
  request.block = lines;
  fetch_ = peers_->upstream_group(edge_).start_fetch(request, *this);
}

void PeerHotListFetch::on_head(const http::ResponseHead& head, std::optional<std::uint64_t>, bool) {
  status_ = head.status;
}

void PeerHotListFetch::on_body(SharedBytes bytes) {
  if (status_ != 200) return;
  text_.append(bytes.view());
  if (text_.size() >= max_bytes_) finish_and_notify();
}

// A busy edge responds with 503, which is retried; an older release responds with 404, which is not.
void PeerHotListFetch::on_done(const http::FieldList&) {
  status_ / 100 == 5 ? retry_or_give_up() : finish_and_notify();
}

void PeerHotListFetch::on_error(const Error&) { retry_or_give_up(); }

void PeerHotListFetch::retry_or_give_up() {
  fetch_.reset();
  if (tries_ < kMaxTries) return retry_timer_.arm(kListRetryMs);
  status_ = 0;
  finish_and_notify();
}

void PeerHotListFetch::finish_and_notify() {
  fetch_.reset();
  has_list_ = status_ == 200;
  text_.resize(has_list_ ? std::min(text_.size(), max_bytes_) : 0);
  done_();
}

// Ignores text after the last line feed, because it may be a truncated line.
std::optional<std::string_view> PeerHotListFetch::next_line() {
  const std::size_t end = text_.find('\n', next_);
  if (end == std::string::npos) return std::nullopt;
  const std::size_t begin = std::exchange(next_, end + 1);
  return std::string_view(text_).substr(begin, end - begin);
}

}  // namespace meridian::edge
