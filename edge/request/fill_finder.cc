#include "edge/request/fill_finder.h"

#include <utility>

#include "edge/control/control_thread.h"
#include "lib/http/conditional.h"

namespace meridian::edge {

std::string FillFinder::key_of_whole() const {
  std::string key(state_.lookup_key());
  // Variants have it already.
  const std::optional<std::string>& selector = state_.site->selector;
  if (selector && state_.variant == state_.key.spelled) key.append("\n\nselector ").append(*selector);
  key.append("\n\nsite ").append(std::to_string(state_.site->id));
  return key;
}

std::string FillFinder::shared_key() const {
  std::string key = key_of_whole();
  if (asks_for_range()) {
    const http::FieldList& fields = state_.head().fields;
    std::string joined;
    key.append("\n\nrange ").append(fields.combined(http::FieldId::kRange, joined));
    key.append("\n").append(fields.value(http::FieldId::kIfRange));
  }
  return key;
}

// With credentials or cookies only what has been shared before. A script that asks for data or events is
// often a poll, which is answered when something happens.
bool FillFinder::expects_shared() const {
  if (state_.object) return true;
  const AnswerKinds::Asker asker = state_.asker();
  switch (context_.fills().kinds().last(AnswerKinds::kind_of(state_.key.text, asker))) {
    case AnswerKinds::Last::kShared:
      return true;
    case AnswerKinds::Last::kAlone:
      return false;
    case AnswerKinds::Last::kUnknown:
      break;
  }
  const std::string_view accept = state_.head().fields.value(http::FieldId::kAccept);
  return asker == AnswerKinds::Asker::kStranger && !accept.starts_with("application/json") &&
         !accept.starts_with("text/event-stream");
}

bool FillFinder::expects_personal() const {
  return !state_.object && state_.may_be_personal() &&
         context_.fills().kinds().last(AnswerKinds::kind_of(state_.key.text, AnswerKinds::Asker::kPerson)) ==
             AnswerKinds::Last::kAlone;
}

void FillFinder::note_vain_wait() {
  if (state_.object) return;
  context_.fills().kinds().note(AnswerKinds::kind_of(state_.key.text, state_.asker()),
                                AnswerKinds::Last::kAlone);
}

// Where others may expect to share, a fill that is doubtful makes room for one that is not.
std::shared_ptr<Fill> FillFinder::join_or_make(const std::string& key, bool& joined) {
  const bool is_hopeful = expects_shared();
  return context_.fills().join_or_start(
      hash_of_key(key), key, state_.hash, joined,
      [&] {
        std::shared_ptr<Fill> fill = make(key);
        if (!is_hopeful) fill->set_doubtful();
        return fill;
      },
      [&](const Fill& running) {
        return !is_overtaken(running) && !(is_hopeful && running.is_doubtful() && is_pending(running));
      });
}

std::shared_ptr<Fill> FillFinder::join_or_make_rest(std::string_view name, std::uint64_t from, bool& joined) {
  std::string key = key_of_whole();
  key.append("\n\nrest ").append(name);
  return context_.fills().join_or_start(
      hash_of_key(key), key, state_.hash, joined, [&] { return make(key); },
      [&](const Fill& running) { return !is_overtaken(running) && running.has_from(from); });
}

// Which purges it has seen is settled before anybody is asked.
std::shared_ptr<Fill> FillFinder::make(std::string key) {
  return std::make_shared<Fill>(std::move(key), context_.board(), context_.purges().applied_seq());
}

// Whether the fill began before a purge that matches what it brings, or may do so while its tags are not
// known: it answers those who asked before that purge, and this request is none of them.
bool FillFinder::is_overtaken(const Fill& fill) const {
  const PurgeIndex& purges = context_.purges();
  const std::uint64_t began = fill.began_seq();
  if (purges.is_newest(began)) return false;
  // Nor would it be known of a purge that another process has acknowledged.
  const ControlThread* const control = context_.control();
  if (control != nullptr ? control->is_guest() : purges.distrusts()) return true;
  const bool is_known = fill.view().verdict == Fill::Verdict::kStream;
  const TagWords tags = is_known ? fill.head().own.tag_words() : TagWords::unknown();
  return purges.newest_match({state_.key.text, state_.hash, state_.site->id, tags}, began) != 0;
}

std::shared_ptr<Fill> FillFinder::find_shared() {
  const std::string key = shared_key();
  std::shared_ptr<Fill> fill = context_.fills().find(hash_of_key(key), key, state_.hash);
  if (!fill || is_overtaken(*fill) || (fill->is_doubtful() && is_pending(*fill))) return nullptr;
  return fill;
}

// What has come of the whole is a partly filled object.
std::shared_ptr<Fill> FillFinder::find_whole() {
  const std::string key = key_of_whole();
  std::shared_ptr<Fill> fill = context_.fills().find(hash_of_key(key), key, state_.hash);
  if (!fill || is_overtaken(*fill)) return nullptr;
  const Fill::Verdict verdict = fill->view().verdict;
  const bool may =
      verdict == Fill::Verdict::kPending || (verdict == Fill::Verdict::kStream && serves_range(*fill));
  return may ? fill : nullptr;
}

// A single range is worth waiting for, of a body of known length, that has come or begins not far behind what
// has come. What is no answer to a range at all is shared as it is.
bool FillFinder::serves_range(const Fill& fill) const {
  const FillHead& fill_head = fill.head();
  if (fill_head.status != 200) return true;
  if (!fill_head.length) return false;
  std::string joined;
  const http::RangeAnswer answer = http::answer_range(
      state_.head().fields.combined(http::FieldId::kRange, joined), *fill_head.length, state_.range_limits());
  switch (answer.kind) {
    case http::RangeAnswer::Kind::kSingle:
      return answer.single.first <= fill.produced_bytes() + state_.cache().range_ahead_bytes;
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
  plan.key = state_.key.text;
  if (!state_.key.spelled.empty()) plan.spelled = state_.key.spelled;
  plan.host_begin = state_.key.host_begin;
  plan.path_begin = state_.key.path_begin;
  plan.hash = state_.hash;
  if (!state_.variant.empty()) plan.variant = state_.variant;
  return plan;
}

// The validation of a body that is held in slices asks for no more of a new version than the client does.
// What a new version means for the client's own conditions is told by the whole of it.
bool FillFinder::validates_range() const {
  return state_.object && state_.is_partly_held && state_.wants_range() &&
         !state_.head().fields.present().intersects(http::kConditionalFields);
}

OriginFetch& FillFinder::make_fetch(FetchPlan&& plan, std::shared_ptr<Fill> fill) {
  return context_.fetches().run(std::make_unique<OriginFetch>(context_, state_.view, state_.site_index,
                                                              std::move(plan), std::move(fill)));
}

void FillFinder::refresh() {
  std::string key = shared_key();
  bool joined = false;
  std::shared_ptr<Fill> fill = join_or_make(key, joined);
  if (joined) return;
  FetchPlan plan = this->plan();
  plan.collapse_key = std::move(key);
  plan.may_store = true;
  plan.validate = true;
  plan.stale = state_.object;
  plan.validate_range = validates_range();
  plan.stale_if_error = state_.reuse.stale_if_error;
  make_fetch(std::move(plan), std::move(fill)).start(caller_.for_fetch(), nullptr);
}

}  // namespace meridian::edge
