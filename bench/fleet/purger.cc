#include "bench/fleet/purger.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>

#include "lib/wire/json.h"

namespace meridian::bench {

Purger::Purger(EventLoop& loop, const Target& target, const Plan& plan)
    : loop_(loop),
      target_(target),
      plan_(plan),
      server_(server_of(target)),
      resolver_(Resolver::create(loop, {})),
      connections_(std::min(plan.connections, plan.requests)),
      timer_fd_(::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)),
      watch_(loop, timer_fd_, *this) {
  for (Connection& connection : connections_) {
    connection.client = std::make_unique<http::HttpClient>(loop_, *resolver_, server_);
    free_.push_back(&connection);
  }
  receipts_.reserve(plan.requests);
}

Purger::~Purger() {
  watch_.set_interest(false, false);
  ::close(timer_fd_);
}

void Purger::run() {
  begin_ns_ = mono_ns();
  // Not more often than a thousand times a second: what is due meanwhile goes out together.
  const auto interval_ns = static_cast<long>(std::max(1e9 / plan_.requests_per_s, 1e6));
  const itimerspec every{{interval_ns / 1'000'000'000, interval_ns % 1'000'000'000}, {0, 1}};
  ::timerfd_settime(timer_fd_, 0, &every, nullptr);
  watch_.set_interest(true, false);
  while (receipts_.size() < plan_.requests) loop_.run();
  watch_.set_interest(false, false);
}

void Purger::on_fd_ready(bool, bool) {
  std::uint64_t passed = 0;
  while (::read(timer_fd_, &passed, sizeof passed) > 0) continue;
  pump();
}

void Purger::pump() {
  const std::int64_t now_ns = mono_ns();
  while (sent_ < plan_.requests && !free_.empty()) {
    const std::int64_t due_ns =
        begin_ns_ + static_cast<std::int64_t>(static_cast<double>(sent_) * 1e9 / plan_.requests_per_s);
    if (due_ns > now_ns) return;
    Connection* const connection = free_.back();
    free_.pop_back();
    send(*connection, due_ns);
  }
}

std::string Purger::body_of(std::size_t number) const {
  const auto target = [](std::size_t n) { return R"({"tag":"product-)" + std::to_string(n) + R"("})"; };
  if (plan_.targets == 1) return target(number);
  std::string body = R"({"targets":[)";
  for (std::size_t i = 0; i < plan_.targets; ++i)
    body.append(i == 0 ? "" : ",").append(target(number * plan_.targets + i));
  return body + "]}";
}

void Purger::send(Connection& connection, std::int64_t due_ns) {
  http::ClientRequest request = request_of(target_, "POST", "/v1/purges");
  request.body = body_of(sent_++);
  connection.due_ns = due_ns;
  connection.operation = connection.client->send(
      std::move(request),
      [this, &connection](const Result<http::ClientResponse>& answer) { on_answer(connection, answer); });
}

void Purger::on_answer(Connection& connection, const Result<http::ClientResponse>& answer) {
  last_ns_ = mono_ns();
  if (!answer) give_up("a purge got no answer: " + answer.error().context);
  if (answer->status != 201)
    give_up("a purge was answered " + std::to_string(answer->status) + ": " + answer->body);
  const auto json = wire::Json::parse(answer->body);
  const wire::Json* const seq = json ? json->find("seq") : nullptr;
  if (seq == nullptr) give_up("a purge got no receipt");
  receipts_.push_back({seq->number().value_or(0), connection.due_ns, last_ns_});
  free_.push_back(&connection);
  if (receipts_.size() == plan_.requests) return loop_.stop();
  pump();
}

}  // namespace meridian::bench
