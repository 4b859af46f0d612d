#include "edge/request/esi/esi_assembler.h"

#include <algorithm>
#include <utility>

#include "edge/request/request_pool.h"

namespace meridian::edge {
namespace {

// The number of EsiFragment objects that an idle assembler keeps for reuse.
constexpr std::size_t kReusedEsiFragments = 16;

// Returns true for a header that concerns only the page's own body, representation or connection.
bool is_for_page_only(const http::Field& field) {
  using enum http::FieldId;
  constexpr http::FieldIdSet kIds = {kAcceptEncoding,  kContentEncoding,   kContentLanguage, kContentLength,
                                     kContentLocation, kContentRange,      kContentType,     kExpect,
                                     kIfMatch,         kIfModifiedSince,   kIfNoneMatch,     kIfRange,
                                     kRange,           kIfUnmodifiedSince, kMaxForwards,     kTe,
                                     kTrailer,         kUpgrade,           kTransferEncoding};
  if (field.id != kOther) return kIds.has(field.id);
  for (const std::string_view name : {"Content-Digest", "Content-MD5", "Idempotency-Key"}) {
    if (field.name.size() == name.size() && http::equals_ignoring_case(field.name, name)) return true;
  }
  return false;
}

}  // namespace

EsiAssembler::EsiAssembler(LoopContext& context, RequestPool& pool, const RequestState& request_state,
                           RequesterInfo& caller, BodyListener& listener)
    : context_(context),
      pool_(pool),
      request_state_(request_state),
      caller_(caller),
      on_fragment_done_(context.loop(), [&listener] { listener.on_body_ready(); }) {}

void EsiAssembler::start(std::shared_ptr<const EsiTemplate> parsed, EsiBudget& budget) {
  template_ = std::move(parsed);
  budget_ = &budget;
  fragments_.resize(std::max(fragments_.size(), template_->document.includes.size()));
  prepare_fragment_request();
}

// Returns this worker's share of half the requests that an origin takes without delay.
std::uint64_t EsiAssembler::max_extra_fragments() const {
  constexpr std::uint64_t kMinShare = 12;
  const config::SiteConfig& site = request_state_.site->config;
  std::uint64_t capacity = site.upstream.connections;
  for (const config::OriginConfig& origin : site.origins) {
    for (const std::uint64_t limit : {origin.budget.connections, origin.budget.requests}) {
      if (limit != 0) capacity = std::min(capacity, limit);
    }
  }
  return std::max(context_.worker_share(capacity / 2), std::min(capacity / 2, kMinShare));
}

// Records this page's running fragments, and returns the total of the site.
std::size_t EsiAssembler::update_extra_fragments() {
  const std::size_t count = std::max<std::size_t>(loading_count_, 1) - 1;
  std::size_t& total = pool_.esi().extra_fragments[request_state_.site_index];
  return total += count - std::exchange(extra_count_, count);
}

// Copies the request as the client sent it, because each fragment has its own rules and access check.
void EsiAssembler::prepare_fragment_request() {
  fragment_request_ = request_state_.exchange->request();
  fragment_request_.method = http::Method::kGet;
  fragment_request_.method_name = "GET";
  fragment_request_.fields.keep_if([](const http::Field& field) { return !is_for_page_only(field); });
  base_.authority = caller_.authority();
  base_.path = request_state_.head().path;
}

const std::string& EsiAssembler::current_url(std::size_t index) const {
  const http::EsiInclude& include = template_->document.includes[index];
  return states_[index] == State::kLoadingSource ? include.src : include.alt;
}

void EsiAssembler::load(std::size_t index) {
  const std::string_view target = resolver_.resolve(base_, current_url(index));
  if (const std::string_view refusal = check_target(target); !refusal.empty())
    return handle_failure(index, refusal);
  --budget_->fragments;
  std::unique_ptr<EsiFragment>& fragment = fragments_[index];
  if (!fragment) fragment = std::make_unique<EsiFragment>(context_, pool_, on_fragment_done_);
  fragment->start(request_state_, fragment_request_, target, caller_.ensure_request_id(), *budget_);
  check_fragment(index);
}

// Returns the reason why the target must not be requested, or an empty view.
std::string_view EsiAssembler::check_target(std::string_view target) {
  if (target.empty()) return "the URL is not on the page's host";
  if (target.size() > request_state_.view->limits.request_line_bytes) return "the URL is too long";
  std::uint64_t depth = 1;
  for (const RequestState* page = &request_state_;;
       page = &page->esi_fragment->including_request(), ++depth) {
    const http::RequestHead& head = page->exchange->request();
    if (head.path == target && http::is_safe_method(head.method)) return "the fragment includes itself";
    if (page->work.is_exceeded()) return "the fragments exceed the work budget of the page";
    if (page->esi_fragment == nullptr) break;
  }
  if (depth > request_state_.edge_config().limits.esi_depth) {
    context_.counters().add(stats::kLimits, stats::Limit::kEsiDepth);
    return "the includes are nested deeper than limits.esi_depth";
  }
  if (budget_->fragments == 0) {
    context_.counters().add(stats::kLimits, stats::Limit::kEsiFragments);
    return "the page has more fragments than limits.esi_fragments";
  }
  return {};
}

void EsiAssembler::check_fragment(std::size_t index) {
  EsiFragment& fragment = *fragments_[index];
  if (!fragment.try_complete()) return;
  if (fragment.may_have_changed() && reload_count_++ < states_.size()) return load(index);
  if (!fragment.error().empty()) return handle_failure(index, fragment.error());
  context_.counters().add(stats::kEsiFragments, fragment.is_from_cache() ? stats::EsiFragment::kCached
                                                                         : stats::EsiFragment::kFetched);
  states_[index] = State::kLoaded;
  --loading_count_;
}

void EsiAssembler::handle_failure(std::size_t index, std::string_view cause) {
  context_.counters().add(stats::kEsiFragments, stats::EsiFragment::kFailed);
  has_failed_fragment_ = true;
  const http::EsiInclude& include = template_->document.includes[index];
  if (states_[index] == State::kLoadingSource && !include.alt.empty()) {
    states_[index] = State::kLoadingAlternative;
    return load(index);
  }
  if (!include.continues_on_error && !omits_failures_) {
    // The query is omitted, because it may hold a signature.
    constexpr std::size_t kShownBytes = 200;
    const std::string_view url = std::string_view(current_url(index)).substr(0, kShownBytes);
    error_.assign("ESI fragment \"").append(url.substr(0, url.find('?'))).append("\": ").append(cause);
  }
  states_[index] = State::kOmitted;
  --loading_count_;
}

EsiAssembler::Progress EsiAssembler::poll() {
  for (std::size_t i = 0; i < states_.size() && loading_count_ > 0 && error_.empty(); ++i) {
    if (states_[i] == State::kLoadingSource || states_[i] == State::kLoadingAlternative) check_fragment(i);
  }
  while (states_.size() < template_->document.includes.size() && error_.empty() &&
         (loading_count_ == 0 || update_extra_fragments() < max_extra_fragments())) {
    states_.push_back(State::kLoadingSource);
    ++loading_count_;
    load(states_.size() - 1);
  }
  update_extra_fragments();
  if (!error_.empty()) return Progress::kFailed;
  return loading_count_ == 0 ? Progress::kComplete : Progress::kWaiting;
}

void EsiAssembler::move_page_to(BufferedBodySource& body) {
  const http::EsiDocument& document = template_->document;
  std::size_t range = 0;
  const auto append_text_before = [&](std::size_t end) {
    for (; range < end; ++range)
      body.append(template_->body.subrange(document.ranges[range].begin, document.ranges[range].size));
  };
  for (std::size_t i = 0; i < states_.size(); ++i) {
    append_text_before(document.includes[i].range_index);
    if (states_[i] != State::kLoaded) continue;
    for (SharedBytes& piece : fragments_[i]->body()) body.append(std::move(piece));
  }
  append_text_before(document.ranges.size());
}

void EsiAssembler::add_restrictions_to(EsiCachePolicy& policy) const {
  for (std::size_t i = 0; i < states_.size(); ++i) {
    if (states_[i] == State::kLoaded) policy.add_policy(fragments_[i]->cache_policy());
  }
  // The failure may be brief, or may affect only this client.
  if (has_failed_fragment_) policy.forbid_storing();
}

void EsiAssembler::reset() {
  if (!template_) return;
  for (std::size_t i = 0; i < states_.size(); ++i) {
    if (fragments_[i]) fragments_[i]->reset();
  }
  states_.clear();
  loading_count_ = reload_count_ = 0;
  if (extra_count_ > 0) update_extra_fragments();
  if (fragments_.size() > kReusedEsiFragments) {
    fragments_.resize(kReusedEsiFragments);
    fragments_.shrink_to_fit();
    states_.shrink_to_fit();
  }
  on_fragment_done_.cancel();
  template_.reset();
  has_failed_fragment_ = false;
  error_.clear();
}

}  // namespace meridian::edge
