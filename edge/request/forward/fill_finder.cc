#include "edge/request/forward/fill_finder.h"

#include <utility>

#include "edge/control/control_thread.h"
#include "lib/http/conditional.h"

namespace meridian::edge {

std::string FillFinder::key_of_whole() const {
  std::string key(lookup_.key());
  // The key of a variant already contains the selector.
  const std::optional<std::string>& selector = facts_.site->selector;
  if (selector && lookup_.variant() == facts_.key.spelled) key.append("\n\nselector ").append(*selector);
  key.append("\n\nsite ").append(std::to_string(facts_.site->id));
  return key;
}

std::string FillFinder::shared_key() const {
  std::string key = key_of_whole();
  if (asks_for_range()) {
    const http::FieldList& fields = facts_.head().fields;
    std::string joined;
    key.append("\n\nrange ").append(fields.combined(http::FieldId::kRange, joined));
    key.append("\n").append(fields.value(http::FieldId::kIfRange));
  }
  return key;
}

// A request with credentials or cookies waits only for kinds of URL that were shareable before. A script that
// asks for data or events is often a poll, which is answered when something happens.
bool FillFinder::expects_shared() const {
  if (stored_) return true;
  const AnswerKinds::Asker asker = facts_.asker();
  switch (context_.fills().kinds().last(AnswerKinds::kind_of(facts_.key.text, asker))) {
    case AnswerKinds::Last::kShared:
      return true;
    case AnswerKinds::Last::kAlone:
      return false;
    case AnswerKinds::Last::kUnknown:
      break;
  }
  const std::string_view accept = facts_.head().fields.value(http::FieldId::kAccept);
  return asker == AnswerKinds::Asker::kStranger && !accept.starts_with("application/json") &&
         !accept.starts_with("text/event-stream");
}

bool FillFinder::expects_personal() const {
  return !stored_ && facts_.may_be_personal() &&
         context_.fills().kinds().last(AnswerKinds::kind_of(facts_.key.text, AnswerKinds::Asker::kPerson)) ==
             AnswerKinds::Last::kAlone;
}

void FillFinder::note_vain_wait() {
  if (stored_) return;
  context_.fills().kinds().note(AnswerKinds::kind_of(facts_.key.text, facts_.asker()),
                                AnswerKinds::Last::kAlone);
}

// A request that expects a shared response replaces a pending fill that is probably private.
std::shared_ptr<Fill> FillFinder::join_or_make(const std::string& key, bool expects_shared, bool& joined) {
  return context_.fills().join_or_start(
      hash_of_key(key), key, facts_.hash, joined,
      [&] {
        std::shared_ptr<Fill> fill = make(key);
        if (!expects_shared) fill->hints().set_likely_private();
        return fill;
      },
      [&](const Fill& running) {
        return !is_overtaken(running) &&
               !(expects_shared && running.hints().is_likely_private() && is_pending(running));
      });
}

std::shared_ptr<Fill> FillFinder::join_or_make_rest(std::string_view name, std::uint64_t from, bool& joined) {
  std::string key = key_of_whole();
  key.append("\n\nrest ").append(name);
  return context_.fills().join_or_start(
      hash_of_key(key), key, facts_.hash, joined, [&] { return make(key); },
      [&](const Fill& running) { return !is_overtaken(running) && running.body().has_from(from); });
}

// The fill records the last applied purge before the origin is asked.
std::shared_ptr<Fill> FillFinder::make(std::string key) {
  return std::make_shared<Fill>(std::move(key), context_.board(), context_.purges().applied_seq());
}

// Returns true if a purge after the fill's start matches its response, or may match because the tags are not
// known yet. Such a fill answers only the requests that came before the purge.
bool FillFinder::is_overtaken(const Fill& fill) const {
  const PurgeIndex& purges = context_.purges();
  const std::uint64_t began = fill.began_seq();
  if (purges.is_newest(began)) return false;
  // This process may not know of a purge that another process has acknowledged.
  const ControlThread* const control = context_.control();
  if (control != nullptr ? control->is_guest() : purges.distrusts()) return true;
  const bool is_known = fill.view().result == Fill::Result::kShared;
  const TagWords tags = is_known ? fill.head().own.tag_words() : TagWords::unknown();
  return purges.newest_match({facts_.key.text, facts_.hash, facts_.site->id, tags}, began) != 0;
}

std::shared_ptr<Fill> FillFinder::find_shared() {
  const std::string key = shared_key();
  std::shared_ptr<Fill> fill = context_.fills().find(hash_of_key(key), key, facts_.hash);
  if (!fill || is_overtaken(*fill) || (fill->hints().is_likely_private() && is_pending(*fill)))
    return nullptr;
  return fill;
}

std::shared_ptr<Fill> FillFinder::find_whole() {
  const std::string key = key_of_whole();
  std::shared_ptr<Fill> fill = context_.fills().find(hash_of_key(key), key, facts_.hash);
  if (!fill || is_overtaken(*fill)) return nullptr;
  const Fill::Result result = fill->view().result;
  const bool may =
      result == Fill::Result::kPending || (result == Fill::Result::kShared && serves_range(*fill));
  return may ? fill : nullptr;
}

// A single range of a body of known length is worth waiting for if it starts at most `range_ahead` after the
// received bytes. A response other than 200 answers any range.
bool FillFinder::serves_range(const Fill& fill) const {
  const FillHead& fill_head = fill.head();
  if (fill_head.status != 200) return true;
  if (!fill_head.length) return false;
  std::string joined;
  const http::RangeAnswer answer = http::answer_range(
      facts_.head().fields.combined(http::FieldId::kRange, joined), *fill_head.length, facts_.range_limits());
  switch (answer.kind) {
    case http::RangeAnswer::Kind::kSingle:
      return answer.single.first <= fill.body().size() + facts_.cache().range_ahead_bytes;
    case http::RangeAnswer::Kind::kMultiple:
      return false;
    case http::RangeAnswer::Kind::kWhole:
    case http::RangeAnswer::Kind::kUnsatisfiable:
      break;
  }
  return true;
}

FetchPlan FillFinder::plan() const {
  FetchPlan plan;
  plan.key = facts_.key.text;
  if (!facts_.key.spelled.empty()) plan.spelled = facts_.key.spelled;
  plan.host_begin = facts_.key.host_begin;
  plan.path_begin = facts_.key.path_begin;
  plan.hash = facts_.hash;
  if (!lookup_.variant().empty()) plan.variant = lookup_.variant();
  return plan;
}

// The validation of a sliced body asks for no more of a new version than the client does. A conditional
// request needs the whole new version to evaluate its conditions.
bool FillFinder::validates_range() const {
  return stored_ && stored_.is_partial && facts_.wants_range() &&
         !facts_.head().fields.present().intersects(http::kConditionalFields);
}

OriginFetch& FillFinder::make_fetch(FetchPlan&& plan, std::shared_ptr<Fill> fill) {
  return context_.fetches().run(std::make_unique<OriginFetch>(context_, facts_.view, facts_.site_index,
                                                              std::move(plan), std::move(fill)));
}

void FillFinder::refresh() {
  std::string key = shared_key();
  bool joined = false;
  std::shared_ptr<Fill> fill = join_or_make(key, expects_shared(), joined);
  if (joined) return;
  FetchPlan plan = this->plan();
  plan.collapse_key = std::move(key);
  plan.may_store = true;
  plan.validate = true;
  plan.stale = stored_.object;
  plan.validate_range = validates_range();
  plan.stale_if_error = stored_.allows_stale_if_error();
  make_fetch(std::move(plan), std::move(fill)).start(client_request(), nullptr);
}

ClientRequest FillFinder::client_request() {
  ClientRequest request = caller_.for_fetch();
  request.skips_peers = skips_peers_;
  return request;
}

}  // namespace meridian::edge
