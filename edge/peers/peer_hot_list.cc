#include "edge/peers/peer_hot_list.h"

#include <algorithm>
#include <utility>

#include "lib/wire/hop.h"
#include "lib/wire/hot_object.h"

namespace meridian::edge {
namespace {

constexpr unsigned kMostTries = 5;
// An edge makes its list once for all who ask: by then it may be ready.
constexpr std::int64_t kListRetryMs = 1000;

}  // namespace

PeerHotList::PeerHotList(std::shared_ptr<PeerView> peers, std::uint16_t edge, std::size_t most_bytes,
                         std::function<void()> done)
    : peers_(std::move(peers)),
      edge_(edge),
      most_bytes_(most_bytes),
      done_(std::move(done)),
      again_(peers_->loop(), [this] { ask(); }) {
  ask();
}

void PeerHotList::ask() {
  const PeerTable& table = peers_->table();
  ++tries_;
  status_ = 0;
  text_.clear();
  http::RequestHead head;
  head.method_name = "GET";
  head.path = wire::HotObject::kPath;
  std::string lines;
  const wire::HopAsk hop{.edge = table.self(), .region = table.region()};
  http::append_field(lines, wire::HopAsk::kField, wire::serialize(hop).value_or(""));
  upstream::Request request;
  request.head = &head;
  request.block = lines;
  fetch_ = peers_->group(edge_).start(request, *this);
}

void PeerHotList::on_head(const http::ResponseHead& head, std::optional<std::uint64_t>, bool) {
  status_ = head.status;
}

void PeerHotList::on_body(Slice bytes) {
  if (status_ != 200) return;
  text_.append(bytes.view());
  if (text_.size() >= most_bytes_) end();
}

// One that has too much to do says 503, and an older one 404.
void PeerHotList::on_done(const http::FieldList&) { status_ / 100 == 5 ? fail() : end(); }

void PeerHotList::on_error(const Error&) { fail(); }

void PeerHotList::fail() {
  fetch_.reset();
  if (tries_ < kMostTries) return again_.arm(kListRetryMs);
  status_ = 0;
  end();
}

void PeerHotList::end() {
  fetch_.reset();
  has_answer_ = status_ == 200;
  text_.resize(has_answer_ ? std::min(text_.size(), most_bytes_) : 0);
  done_();
}

// Behind the last line feed there may be the beginning of a line.
std::optional<std::string_view> PeerHotList::next_line() {
  const std::size_t end = text_.find('\n', next_);
  if (end == std::string::npos) return std::nullopt;
  const std::size_t begin = std::exchange(next_, end + 1);
  return std::string_view(text_).substr(begin, end - begin);
}

}  // namespace meridian::edge
