#include "edge/health/host_check.h"

#include <utility>

#include "lib/wire/outside_check.h"

namespace meridian::edge {

HostCheck::HostCheck(Environment environment, config::CheckedHost host, std::vector<std::string> urls,
                     std::function<void(const CheckOutcome&)> done)
    : environment_(std::move(environment)),
      host_(std::move(host)),
      urls_(std::move(urls)),
      done_(std::move(done)),
      observed_(environment_.loop, [this] { on_observation(); }) {
  if (!environment_.name_server || host_.dns_name.empty()) {
    try_url(0);
    return;
  }
  dns_ = std::make_unique<DnsChannel>(
      environment_.loop, DnsChannel::Options{{*environment_.name_server}, environment_.timeout_ms});
  query_name_server(DnsType::kA);
}

void HostCheck::query_name_server(DnsType type) {
  dns_->query(host_.dns_name, type, [this, type](const DnsAnswer& answer) {
    // NameServerCheck reports a server that fails. During a roll-out, the server may not have the site yet.
    if (answer.kind != DnsAnswer::Kind::kNone || environment_.circumstances().is_rolling_out)
      return try_url(0);
    if (type == DnsType::kA) return query_name_server(DnsType::kAaaa);
    finish({CheckOutcome::Kind::kFailed, wire::ProblemKind::kHostNotResolved,
            "the name servers have no address for " + host_.dns_name});
  });
}

void HostCheck::try_url(std::size_t index) {
  url_index_ = index;
  sends_name_ = !host_.server_name.empty();
  sends_proxy_header_ = environment_.proxy_protocol_urls.contains(urls_[index]);
  has_toggled_proxy_header_ = false;
  send_request();
}

void HostCheck::send_request() {
  seen_ = {.url = urls_[url_index_], .has_sent_name = sends_name_};
  findings_ = std::make_shared<CertificateFindings>();
  std::shared_ptr<TlsClientContext> tls;
  if (environment_.inspector != nullptr)
    tls = environment_.inspector->make_client(sends_name_ ? host_.server_name : "", findings_);
  Result<http::ServerEndpoint> server = http::parse_server_url(seen_.url, std::move(tls));
  if (!server) {
    seen_.error = ErrorCode::kRefused;
    return observed_.schedule();
  }
  server->host_header = host_.host;
  if (sends_proxy_header_) server->preamble = "PROXY UNKNOWN\r\n";
  client_ = std::make_unique<http::HttpClient>(environment_.loop, *environment_.resolver, *std::move(server));
  http::ClientRequest request;
  request.method = "OPTIONS";
  request.target = host_.path.empty() ? wire::kCheckTarget : wire::kCheckTargetWithPath;
  request.fields = "Max-Forwards: 0\r\nUser-Agent: meridian-check\r\nConnection: close\r\n";
  request.timeout_ms = environment_.timeout_ms;
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [this](const http::ResponseHead& head) {
    seen_.status = head.status;
    if (const http::Field* const field = head.fields.find(wire::kCheckField)) seen_.answer = field->value;
    observed_.schedule();
  };
  handlers.on_bytes = [](std::string_view) {};
  handlers.on_end = [this](const Result<void>& end) {
    if (!end) {
      seen_.error = end.error().code;
      seen_.error_text = end.error().context;
    }
    observed_.schedule();
  };
  request_ = client_->send_streaming(std::move(request), std::move(handlers));
}

void HostCheck::on_observation() {
  using Kind = CheckOutcome::Kind;
  // Each dead address may cost a whole timeout.
  constexpr std::size_t kMaxUnreachable = 3;
  request_.reset();
  client_.reset();
  seen_.tls = *findings_;
  if (was_closed_without_answer(seen_) && !std::exchange(has_toggled_proxy_header_, true)) {
    before_toggle_ = seen_;
    sends_proxy_header_ = !sends_proxy_header_;
    return send_request();
  }
  // A server that expects no PROXY header answers it with 400, which says nothing about the site.
  const bool is_understood = seen_.tls.alert != CertificateFindings::Alert::kNone
                                 ? seen_.tls.alert != CertificateFindings::Alert::kOther
                                 : seen_.status != 0 && seen_.status != 400;
  const std::optional<CheckObservation> before_toggle = std::exchange(before_toggle_, std::nullopt);
  if (sends_proxy_header_ && is_understood) {
    environment_.proxy_protocol_urls.insert(seen_.url);
  } else {
    environment_.proxy_protocol_urls.erase(seen_.url);
    if (sends_proxy_header_ && before_toggle) seen_ = *before_toggle;
  }

  CheckOutcome outcome = judge_outside_check(host_, seen_, environment_.circumstances());
  outcome.url = seen_.url;
  if (outcome.kind == Kind::kRetryWithoutName) {
    sends_name_ = false;
    return send_request();
  }
  if (outcome.kind == Kind::kPassed || outcome.kind == Kind::kFailed) return finish(outcome);
  if (outcome.kind == Kind::kUnreachable) ++unreachable_count_;
  // An inconclusive answer still proves that the region can be reached.
  if (best_.kind == Kind::kNotSent || outcome.kind == Kind::kInconclusive) best_ = std::move(outcome);
  if (url_index_ + 1 == urls_.size() || unreachable_count_ == kMaxUnreachable)
    return finish(CheckOutcome(best_));
  try_url(url_index_ + 1);
}

void HostCheck::finish(const CheckOutcome& outcome) { std::exchange(done_, nullptr)(outcome); }

}  // namespace meridian::edge
