#include "control-plane/api/live_routes.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "control-plane/api/config_change.h"
#include "lib/base/aead.h"
#include "lib/base/digest.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

// Without `follow` or `for_ms`.
constexpr std::uint64_t kUsualMs = 10'000;
constexpr std::uint64_t kMostMs = 24 * 60 * 60 * 1000;
constexpr std::uint64_t kUsualShown = 20;
// Of all edges together: more than that nobody can look at, and a node has other things to do.
constexpr std::uint64_t kMostLinesOfFleet = 2000;
constexpr std::uint64_t kMostKeysOfFleet = 32'768;
constexpr std::uint64_t kLeastKeys = 8;

Failure wrong(std::string sentence) {
  return fail(ErrorCode::kInvalid, ErrorSource::kClient, std::move(sentence));
}

std::string new_id() { return random_hex(8); }

// The parameters that are no filters, each taken out of the query.
class Parameters {
 public:
  explicit Parameters(std::map<std::string, std::string> values) : values_(std::move(values)) {}

  std::string text(const std::string& name) {
    names_.append(", ").append(name);
    const auto node = values_.extract(name);
    return node ? node.mapped() : std::string();
  }
  [[nodiscard]] Result<std::uint64_t> number(const std::string& name, std::uint64_t otherwise,
                                             std::uint64_t most) {
    const std::string value = text(name);
    if (value.empty()) return otherwise;
    const auto number = wire::parse_number(value, most);
    if (number && *number > 0) return *number;
    return wrong("`" + name + "` must be a number from 1 to " + std::to_string(most) + ".");
  }
  // The rest are filters.
  [[nodiscard]] Result<std::vector<live::FilterText>> filters() const {
    std::vector<live::FilterText> texts;
    for (const auto& [name, value] : values_) {
      if (!live::is_filter(name))
        return wrong("The query may not have `" + name + "`. Allowed: " + live::filter_names() + names_ +
                     ".");
      texts.push_back({name, value});
    }
    if (const auto filter = live::RequestFilter::make(texts); !filter) return Failure(filter.error());
    return texts;
  }

 private:
  std::map<std::string, std::string> values_;
  std::string names_;
};

}  // namespace

LiveRoutes::LiveRoutes(EventLoop& loop, ClusterLog& log, const EdgeReports& reports)
    : loop_(loop), log_(log), reports_(reports), look_(loop, [this] { look(); }) {
  log_.add(*this);
}

LiveRoutes::~LiveRoutes() {
  log_.remove(*this);
  for (auto& [id, viewer] : viewers_) viewer.call().follow(nullptr, nullptr);
}

void LiveRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kAnswer) return take_answer(request);
  begin(request, route == RouteId::kTop);
}

Result<LiveViewer::Wish> LiveRoutes::read(const ApiRequest& request, bool is_top) const {
  auto values = query_values(request.query);
  if (!values) return wrong("The query has a name twice, or a malformed escape.");
  Parameters parameters(*std::move(values));
  LiveViewer::Wish wish;
  wish.scope = {parameters.text("edge"), parameters.text("region")};
  const std::string follow = parameters.text("follow");
  if (!follow.empty() && follow != "true" && follow != "false")
    return wrong("`follow` must be true or false.");
  const auto for_ms = parameters.number("for_ms", kUsualMs, kMostMs);
  if (!for_ms) return Failure(for_ms.error());
  if (follow != "true") wish.until_ms = loop_.now_ms() + static_cast<std::int64_t>(*for_ms);
  if (is_top) {
    const std::string by = parameters.text("by");
    wish.question.top = live::parse_top_by(by.empty() ? "url" : by);
    if (!wish.question.top) return wrong("`by` must be one of " + live::top_names() + ".");
    const auto shown = parameters.number("limit", kUsualShown, live::kMostKeys);
    if (!shown) return Failure(shown.error());
    wish.most_shown = static_cast<std::size_t>(*shown);
  }
  auto filters = parameters.filters();
  if (!filters) return Failure(filters.error());
  wish.question.filter = *std::move(filters);
  if (auto known = check(wish.scope); !known) return Failure(known.error());
  const Membership::Edges& edges = log_.state()->members().edges();
  const auto asked = static_cast<std::uint64_t>(std::count_if(
      edges.begin(), edges.end(), [&](const auto& each) { return wish.scope.has(each.second); }));
  const std::uint64_t shared_by = std::max<std::uint64_t>(asked, 1);
  wish.question.most = is_top ? std::clamp(kMostKeysOfFleet / shared_by, kLeastKeys, live::kMostKeys)
                              : std::clamp<std::uint64_t>(kMostLinesOfFleet / shared_by, 1, live::kMostLines);
  wish.question.id = new_id();
  return wish;
}

Result<void> LiveRoutes::check(const LiveScope& scope) const {
  std::set<std::string> names;
  std::set<std::string> regions;
  for (const auto& [name, edge] : log_.state()->members().edges()) {
    names.insert(name);
    regions.insert(edge.region);
  }
  if (!scope.edge.empty() && !names.contains(scope.edge))
    return unknown_name("'" + scope.edge + "' is not an edge of the fleet", names);
  if (!scope.region.empty() && !regions.contains(scope.region))
    return unknown_name("'" + scope.region + "' is not a region with edges", regions);
  return {};
}

void LiveRoutes::begin(const ApiRequest& request, bool is_top) {
  auto wish = read(request, is_top);
  if (!wish) return request.answer(problem(400, "query", wish.error().context));
  if (request.call->request().method == http::Method::kHead) return request.answer({});
  if (viewers_.size() >= kMostViewers) {
    ++refused_viewers_;
    return request.answer(
        problem(503, "overloaded",
                "Only " + std::to_string(kMostViewers) +
                    " clients may look at live requests on this node at the same time. Ask another node."));
  }
  const std::string id = wish->question.id;
  viewers_.try_emplace(
      id, request.call, *std::move(wish),
      [token = request.token.id](const State& state) { return state.token(token) != nullptr; },
      loop_.now_ms());
  request.call->follow(nullptr, [this, id] { viewers_.erase(id); });
  request.call->begin_lines();
  if (!look_.armed()) look_.arm(kTellMs);
}

std::string LiveRoutes::questions_for(std::string_view edge) const {
  const EdgeRecord* const record = viewers_.empty() ? nullptr : log_.state()->members().edge(edge);
  if (record == nullptr) return {};
  std::vector<live::Question> questions;
  for (const auto& [id, viewer] : viewers_) {
    if (viewer.scope().has(*record)) questions.push_back(viewer.question());
  }
  return questions.empty() ? std::string() : serialize(questions);
}

bool LiveRoutes::take(std::string_view edge, std::string_view question, live::Answer answer) {
  const auto found = viewers_.find(question);
  const EdgeRecord* const record = log_.state()->members().edge(edge);
  if (found == viewers_.end() || record == nullptr || !found->second.scope().has(*record)) return false;
  found->second.take(std::string(edge), std::move(answer));
  return true;
}

void LiveRoutes::take_answer(const ApiRequest& request) {
  Result<live::Answer> answer = live::parse_answer(request.call->body());
  if (!answer) return request.answer(problem(400, "invalid-answer", answer.error().context));
  if (!take(request.edge->name, request.id, *std::move(answer)))
    return request.answer(
        problem(404, "no-such-question", "This node has no such open query for this edge."));
  ApiAnswer taken;
  taken.status = 204;
  request.answer(taken);
}

void LiveRoutes::look() {
  const std::int64_t now_ms = loop_.now_ms();
  const std::int64_t began_ms = loop_.clock().mono_ms();
  for (auto& [id, viewer] : viewers_) viewer.tell(log_.state()->members().edges(), reports_, now_ms);
  end([now_ms](const LiveViewer& viewer) { return viewer.is_over(now_ms); });
  // In a large fleet less often: the loop has other things to do.
  const std::int64_t took_ms = loop_.clock().mono_ms() - began_ms;
  if (!viewers_.empty()) look_.arm(std::max(kTellMs, 9 * took_ms));
}

void LiveRoutes::end(const std::function<bool(const LiveViewer&)>& is_over) {
  std::erase_if(viewers_, [&](const auto& each) {
    const LiveViewer& viewer = each.second;
    if (!is_over(viewer)) return false;
    viewer.call().follow(nullptr, nullptr);
    viewer.call().end_lines();
    return true;
  });
}

void LiveRoutes::on_entries(const std::shared_ptr<const State>& state, std::span<const Entry> entries) {
  if (std::any_of(entries.begin(), entries.end(), may_revoke)) on_reset(state);
}

void LiveRoutes::on_reset(const std::shared_ptr<const State>& state) {
  end([&state](const LiveViewer& viewer) { return !viewer.may_follow(*state); });
}

}  // namespace meridian::control
