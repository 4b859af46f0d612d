#include "tests/sim/origin.h"

#include <algorithm>
#include <array>

namespace meridian::sim {

// One request, until its answer has gone.
class Origin::Call final : public http::ExchangeHandler, public std::enable_shared_from_this<Call> {
 public:
  Call(Origin& origin, http::Exchange& exchange, std::uint64_t number)
      : origin_(origin), exchange_(&exchange), number_(number) {
    exchange.set_handler(this);
  }
  void answer() {
    if (exchange_ == nullptr) return;
    const Answer& answer = origin_.answers_[number_ - 1];
    const Resource& resource = catalogue()[answer.resource];
    std::string block;
    http::append_field(block, "Cache-Control",
                       resource.may_be_stale ? "max-age=600, stale-while-revalidate=600" : "max-age=600");
    http::append_field(block, "ETag", resource.etag(answer.version));
    http::append_field(block, "X-Answer", std::to_string(number_));
    std::string tags;
    for (const std::string& tag : resource.tags) tags += (tags.empty() ? "" : " ") + tag;
    if (!tags.empty()) http::append_field(block, "Surrogate-Key", tags);
    const std::string body = resource.key() + " " + std::to_string(answer.version) + "\n";
    const std::array<std::string_view, 1> blocks = {block};
    http::OutgoingResponseHead start;
    start.status = answer.status;
    start.blocks = blocks;
    start.has_length = true;
    start.length = answer.status == 200 ? body.size() : 0;
    exchange_->send_head(start);
    if (answer.status == 200) exchange_->send_body(SharedBytes::copy_of(body));
    exchange_->finish();
  }

 private:
  void on_request_body(std::string_view, bool, const http::FieldList&) override {}
  void on_drained() override {}
  void on_closed(bool) override {
    exchange_ = nullptr;
    origin_.forget(*this);
  }
  Origin& origin_;
  http::Exchange* exchange_;
  const std::uint64_t number_;
};

Origin::Origin(Internet& internet, Machine& machine)
    : machine_(machine),
      network_(internet, machine),
      loop_(machine, network_),
      versions_(catalogue().size(), 1) {
  internet.listen(machine, 80, *loop_, [this](std::unique_ptr<Stream> stream) {
    auto connection = http::ServerConnection::create(*loop_, std::move(stream), {}, *this);
    http::ServerConnection* const key = connection.get();
    connections_.emplace(key, std::move(connection));
  });
}

Origin::~Origin() {
  auto connections = std::move(connections_);
  connections.clear();
}

void Origin::on_request(http::Exchange& exchange) {
  const http::RequestHead& head = exchange.request();
  const std::string host(head.fields.value(http::FieldId::kHost));
  const auto& all = catalogue();
  const auto found = std::find_if(all.begin(), all.end(), [&](const Resource& resource) {
    return resource.host == host && resource.path == head.path;
  });
  const std::size_t index = found == all.end() ? 0 : static_cast<std::size_t>(found - all.begin());
  Answer answer{index, versions_[index], machine_.world().now_us(), 200};
  const std::string etag = catalogue()[index].etag(answer.version);
  if (head.fields.value(http::FieldId::kIfNoneMatch).find(etag) != std::string_view::npos)
    answer.status = 304;
  Dice& dice = machine_.dice();
  if (found == all.end()) answer.status = 404;
  if (dice.percent(fail_percent_)) answer.status = 503;
  answers_.push_back(answer);
  auto call = std::make_shared<Call>(*this, exchange, answers_.size());
  calls_.emplace(call.get(), call);
  machine_.world().tell("origin: " + host + std::string(head.path) + " " + std::to_string(answer.status) +
                        " version " + std::to_string(answer.version) + " is answer " +
                        std::to_string(answers_.size()));
  const std::int64_t pause_us =
      dice.percent(slow_percent_) ? dice.between(100'000, 2'500'000) : dice.between(500, 60'000);
  machine_.world().after(pause_us, [this, weak = std::weak_ptr<Call>(call)] {
    loop_->post([weak] {
      if (const auto alive = weak.lock()) alive->answer();
    });
  });
}

bool Origin::has_said_since(std::int64_t since_us, std::size_t resource, std::uint64_t version,
                            bool by_validator) const {
  const std::string etag = catalogue()[resource].etag(version);
  for (auto answer = answers_.rbegin(); answer != answers_.rend() && answer->asked_us >= since_us; ++answer) {
    if (answer->resource != resource) continue;
    const bool is_like_it = catalogue()[resource].etag(answer->version) == etag;
    if (answer->status == 200 && (answer->version == version || (by_validator && is_like_it))) return true;
    if (answer->status == 304 && is_like_it) return true;
  }
  return false;
}

std::string_view Origin::on_bad_request(const http::BadRequest&, const SocketAddress&) { return {}; }

void Origin::forget(Call& call) {
  const auto found = calls_.find(&call);
  if (found == calls_.end()) return;
  loop_->post([last = std::move(found->second)] {});
  calls_.erase(found);
}

void Origin::on_connection_closed(http::ServerConnection& connection) {
  const auto found = connections_.find(&connection);
  if (found == connections_.end()) return;
  std::shared_ptr<http::ServerConnection> last = std::move(found->second);
  connections_.erase(found);
  loop_->post([last = std::move(last)] {});
}

}  // namespace meridian::sim
