#include "control-plane/drill/traffic/simulated_client_group.h"

#include <algorithm>
#include <deque>
#include <numeric>
#include <utility>

#include "control-plane/drill/traffic/parsed_cache_status.h"

namespace meridian::drill {
namespace {

RequestOutcome outcome_for_status(int status, const RequestTarget& target) {
  const std::vector<int>& expected = target.expected_statuses;
  if (std::find(expected.begin(), expected.end(), status) != expected.end()) return RequestOutcome::kGood;
  return status >= 500   ? RequestOutcome::kServerError
         : status >= 400 ? RequestOutcome::kClientError
                         : RequestOutcome::kGood;
}

RequestOutcome outcome_for_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnresolved:
      return RequestOutcome::kNoAddress;
    case ErrorCode::kTimeout:
      return RequestOutcome::kTimedOut;
    case ErrorCode::kUnavailable:
    case ErrorCode::kTls:
      return RequestOutcome::kNoConnection;
    default:
      return RequestOutcome::kBroken;
  }
}

}  // namespace

// A connection, the clients that share it, and the requests that wait for it.
class SimulatedClientGroup::Connection final : private Resolver {
 public:
  // `members` are the simulated clients that share this connection, as indexes into
  // SimulatedClientGroup::members_. `turn` is the round-robin index of the DNS address to try first.
  Connection(SimulatedClientGroup& caller, ConnectionGroup& siblings, std::size_t site,
             std::vector<std::size_t> members, std::uint64_t turn)
      : caller_(caller),
        siblings_(siblings),
        site_(site),
        members_(std::move(members)),
        turn_(turn),
        client_(caller.loop_, *this, caller.load_.servers[site]) {}

  void call(const RequestTarget& target, std::int64_t planned_us) {
    // During the warm-up the fleet may still be starting, so even a kept connection follows DNS. Each
    // connection is used once a second.
    if (planned_us < caller_.load_.warm_us + kSecondUs && answer_of(members_.front(), planned_us) != answer_)
      client_.discard_pooled_connections();
    waiting_.push_back({&target, planned_us});
    if (running_ == nullptr) begin_next();
  }
  bool is_idle() const { return running_ == nullptr && waiting_.empty(); }

  // Merges `other` into this connection by taking over the simulated clients that share it. Returns false,
  // and does nothing, unless both connections are idle, healthy and use the same addresses.
  bool absorb(const Connection& other) {
    const bool are_ready = is_idle() && other.is_idle() && sample_.succeeded() && other.sample_.succeeded();
    if (!are_ready || route_.addresses != other.route_.addresses) return false;
    members_.insert(members_.end(), other.members_.begin(), other.members_.end());
    return true;
  }

 private:
  struct Waiting {
    const RequestTarget* target;
    std::int64_t planned_us;
  };

  const DnsAnswerHistory::Addresses& answer_of(std::size_t index, std::int64_t now_us) {
    Member& member = caller_.members_[index];
    return caller_.histories_[site_]->cached_addresses(member.client, now_us, member.cursors[site_]);
  }

  // Resolves the host from the recorded DNS answers, without a real query. The simulated clients that share
  // this connection may have different answers cached. Clients whose answer differs from the first client's
  // are moved to a new Connection.
  std::unique_ptr<AsyncOperation> resolve(const std::string& host, std::uint16_t port,
                                          Resolver::Done done) override {
    const std::int64_t now_us = caller_.now_us();

    answer_ = answer_of(members_.front(), now_us);
    const auto others = std::stable_partition(members_.begin(), members_.end(), [&](std::size_t index) {
      return answer_of(index, now_us) == answer_;
    });
    if (others != members_.end()) {
      Connection& split = siblings_.emplace_back(caller_, siblings_, site_,
                                                 std::vector<std::size_t>(others, members_.end()), turn_);
      members_.erase(others, members_.end());
      split.waiting_ = waiting_;
      split.begin_next();
    }
    route_ = select_connect_targets(answer_, turn_++, *caller_.load_.topology, caller_.load_.region, port);
    if (route_.addresses.empty()) {
      done(fail(ErrorCode::kUnresolved, ErrorSource::kOperator, host + " has no address"));
    } else {
      done(route_.addresses);
    }
    return nullptr;
  }

  void begin_next() {
    while (!waiting_.empty() && running_ == nullptr) {
      sample_ = RequestSample();
      sample_.planned_us = waiting_.front().planned_us;
      may_repeat_ = caller_.kind() == ClientKind::kKeepAlive;
      begin();
    }
    if (is_idle() && caller_.kind() != ClientKind::kKeepAlive) caller_.clean_.schedule();
  }

  void begin() {
    const std::int64_t waited_ms = (caller_.now_us() - sample_.planned_us) / 1000;
    const std::int64_t left_ms = caller_.load_.timeout_ms - waited_ms;
    if (left_ms <= 0) return finish(RequestOutcome::kTimedOut);
    const RequestTarget& target = *waiting_.front().target;
    http::ClientRequest request;
    request.method = target.method;
    request.target = target.path;
    request.fields = target.fields;
    request.timeout_ms = request.idle_timeout_ms = left_ms;
    status_ = 0;
    http::HttpClient::StreamHandlers handlers;
    handlers.on_head = [this](const http::ResponseHead& head) { on_response_head(head); };
    handlers.on_bytes = [](std::string_view) {};
    handlers.on_end = [this](const Result<void>& result) { end(result); };
    running_ = client_.send_streaming(std::move(request), std::move(handlers));
  }

  void on_response_head(const http::ResponseHead& head) {
    status_ = head.status;
    std::string scratch;
    const ParsedCacheStatus answer =
        parse_cache_status_header(head.fields.combined_value("Cache-Status", scratch));
    const DrillTopology& world = *caller_.load_.topology;
    if (const auto region = world.find_region_index_by_edge(answer.edge)) {
      sample_.served_by = static_cast<std::uint16_t>(*region);
    } else if (route_.is_single_region) {
      sample_.served_by = route_.region;
    }
    sample_.is_hit = answer.is_hit;
  }

  void end(const Result<void>& result) {
    running_.reset();
    // A server may close an idle connection just when a request is sent. Browsers retry in that case.
    const bool has_no_answer = !result && result.error().code == ErrorCode::kClosed && status_ == 0;
    if (has_no_answer && std::exchange(may_repeat_, false)) {
      begin();
    } else {
      finish(result ? outcome_for_status(status_, *waiting_.front().target)
                    : outcome_for_error(result.error().code));
    }
    begin_next();
  }

  void finish(RequestOutcome end) {
    const std::int64_t took_us = caller_.now_us() - sample_.planned_us;
    sample_.latency_us = static_cast<std::uint32_t>(std::clamp<std::int64_t>(took_us, 0, UINT32_MAX));
    sample_.outcome = end;
    if (end != RequestOutcome::kGood) sample_.served_by = kNoRegion;
    if (caller_.kind() == ClientKind::kNewConnection) sample_.sent_to = route_.region;
    waiting_.pop_front();
    for (const std::size_t index : members_) {
      sample_.client = caller_.members_[index].number;
      sample_.is_copy = index != members_.front();
      caller_.done_(sample_);
    }
  }

  SimulatedClientGroup& caller_;
  ConnectionGroup& siblings_;
  const std::size_t site_;
  std::vector<std::size_t> members_;
  std::uint64_t turn_;
  DnsAnswerHistory::Addresses answer_;  // result of the latest lookup
  ConnectionAddressList route_;         // addresses of the latest connection attempt
  http::HttpClient client_;
  std::unique_ptr<AsyncOperation> running_;
  std::deque<Waiting> waiting_;  // queued requests; the first is in flight
  RequestSample sample_;         // measurement of the request in flight
  int status_ = 0;
  bool may_repeat_ = false;
};

SimulatedClientGroup::SimulatedClientGroup(EventLoop& loop, const TrafficSettings& load,
                                           std::vector<const DnsAnswerHistory*> histories,
                                           SampleCallback done)
    : loop_(loop),
      load_(load),
      histories_(std::move(histories)),
      done_(std::move(done)),
      clean_(loop, [this] { remove_idle_connections(); }) {}

SimulatedClientGroup::~SimulatedClientGroup() = default;

std::int64_t SimulatedClientGroup::now_us() const {
  return (loop_.clock().mono_ns() - load_.began_ns) / 1000;
}

void SimulatedClientGroup::add_client(std::uint32_t number, const SimulatedClient& client) {
  members_.push_back({number, client, std::vector<std::size_t>(histories_.size())});
}

void SimulatedClientGroup::send_request(std::uint64_t number, std::int64_t planned_us) {
  const std::vector<RequestTarget>& targets = load_.targets[members_.front().client.place];
  const RequestTarget& target = targets[number % targets.size()];
  const auto slots = static_cast<std::uint64_t>((kSecondUs + load_.interval_us - 1) / load_.interval_us);
  const std::uint64_t slot = kind() == ClientKind::kKeepAlive ? number % slots : number;
  ConnectionGroup& siblings = groups_[{target.site, slot}];
  if (siblings.empty()) {
    std::vector<std::size_t> all(members_.size());
    std::iota(all.begin(), all.end(), std::size_t{0});
    siblings.emplace_back(*this, siblings, target.site, std::move(all), slot);
  }
  for (auto each = siblings.begin(); each != siblings.end(); ++each) {
    for (auto other = std::next(each); other != siblings.end();)
      other = each->absorb(*other) ? siblings.erase(other) : std::next(other);
    each->call(target, planned_us);
  }
}

void SimulatedClientGroup::remove_idle_connections() {
  std::erase_if(groups_, [](const auto& siblings) {
    return std::all_of(siblings.second.begin(), siblings.second.end(), std::mem_fn(&Connection::is_idle));
  });
}

bool SimulatedClientGroup::is_idle() const {
  return std::all_of(groups_.begin(), groups_.end(), [](const auto& siblings) {
    return std::all_of(siblings.second.begin(), siblings.second.end(), std::mem_fn(&Connection::is_idle));
  });
}

}  // namespace meridian::drill
