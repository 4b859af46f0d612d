#include "lib/http/text/regex.h"

#include <re2/re2.h>
#include <re2/set.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "lib/base/work_budget.h"
#include "lib/http/text/pattern.h"
#include "lib/http/text/regex_memory.h"

namespace meridian::http {
namespace {

// These limits cover the compiled program and the cache of its automaton, which grows only on demand.
constexpr std::int64_t kMaxRegexBytes = std::int64_t{1} << 20U;
constexpr std::int64_t kMaxRegexSetBytes = std::int64_t{32} << 20U;
// RE2::Set allocates memory for each search, so a few expressions are tried one by one.
constexpr std::size_t kMaxSeparateRegexes = 4;
constexpr std::size_t kRegexesPerAutomaton = 1000;
constexpr std::size_t kMaxUnindexedRegexes = 32;
constexpr std::size_t kIndexedBytes = 4, kMaxRegexesPerSlot = 8;
constexpr const char* kCompilingRegexes = "compiling regular expressions";
constexpr const char* kMatchingRegexes = "matching regular expressions";

// Ignores case. `slot_count` is a power of two.
std::size_t slot_of_window(const char* bytes, std::size_t slot_count) {
  std::uint64_t window = 0;
  for (std::size_t i = 0; i < kIndexedBytes; ++i)
    window = window << 8U | static_cast<unsigned char>(bytes[i]) | 0x20U;
  return (window * 0x9E3779B97F4A7C15U >> 40U) & (slot_count - 1);
}

RE2::Options regex_options(std::int64_t max_bytes) {
  RE2::Options options;
  options.set_encoding(RE2::Options::EncodingLatin1);
  options.set_log_errors(false);
  options.set_max_mem(max_bytes);
  return options;
}

// Returns false if `text` lacks the start of an expression's required text, in any case.
[[gnu::noinline]] bool may_contain(std::string_view text, std::string_view required) {
  if (required.size() < kIndexedBytes) return true;
  required = required.substr(0, 16);
  if (!spend_work(100 + text.size() / 8, kMatchingRegexes)) return false;
  const auto is_same_byte = [](char a, char b) { return (a | 0x20) == (b | 0x20); };
  for (const char first : {required[0], static_cast<char>(required[0] ^ 0x20)}) {
    for (std::size_t at = text.find(first); at != std::string_view::npos && spend_work(16, kMatchingRegexes);
         at = text.find(first, at + 1)) {
      if (std::ranges::equal(text.substr(at, required.size()), required, is_same_byte)) return true;
    }
  }
  return false;
}

re2::StringPiece to_piece(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

std::string regex_of_pattern(std::string_view pattern) {
  const bool ignores_case = pattern.starts_with("~*");
  pattern.remove_prefix(ignores_case ? 2 : 1);
  // nginx has a space after the operator.
  if (pattern.starts_with(' ')) pattern.remove_prefix(1);
  return std::string(ignores_case ? "(?i)" : "").append(pattern);
}

struct Regex::Compiled {
  Compiled(std::string_view its_expression, std::int64_t max_bytes, RegexProfile its_profile)
      : profile(std::move(its_profile)), expression(its_expression), memory(max_bytes) {}

  std::unique_ptr<const RE2> compile() const {
    return std::make_unique<const RE2>(expression, regex_options(memory.max_bytes()));
  }
  [[gnu::noinline]] std::shared_ptr<const RE2> evictable() const {
    return std::static_pointer_cast<const RE2>(memory.find_or_compile([this] { return compile(); }));
  }
  [[gnu::noinline]] bool search_evictable(std::string_view text, re2::StringPiece* found, int count) const {
    return evictable()->Match(to_piece(text), 0, text.size(), RE2::UNANCHORED, found, count);
  }
  [[gnu::always_inline]] bool search(std::string_view text, re2::StringPiece* found, int count) const {
    if (permanent == nullptr) return search_evictable(text, found, count);
    return permanent->Match(to_piece(text), 0, text.size(), RE2::UNANCHORED, found, count);
  }

  std::unique_ptr<const RE2> permanent;  // nullptr if the program is evictable
  RegexProfile profile;
  std::size_t group_count = 0;
  std::string expression;
  RegexMemory memory;
};

Result<Regex> Regex::compile(std::string_view expression) {
  RegexProfile profile;
  if (spend_work(100 * expression.size(), kCompilingRegexes)) profile = profile_regex(expression);
  if (!spend_work(profile.compile_cost, kCompilingRegexes))
    return fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "the work budget is exceeded");
  // Requests can fill the automaton's cache, so its size follows the price of the expression.
  const std::int64_t max_bytes =
      std::min(kMaxRegexBytes, 32'768 + 2048 * static_cast<std::int64_t>(profile.atoms));
  auto regex = std::make_shared<Compiled>(expression, max_bytes, std::move(profile));
  std::unique_ptr<const RE2> compiled = regex->compile();
  if (compiled->ok()) {
    regex->group_count = static_cast<std::size_t>(compiled->NumberOfCapturingGroups());
    if (regex->memory.is_permanent()) regex->permanent = std::move(compiled);
    return Regex(std::move(regex));
  }
  const std::size_t group = expression.find("(?<");
  const bool has_named_group =
      group != std::string_view::npos && expression.find_first_of("=!", group) != group + 3;
  const bool is_unsupported = compiled->error_code() == RE2::ErrorBadPerlOp ||
                              compiled->error_code() == RE2::ErrorBadEscape ||
                              compiled->error_code() == RE2::ErrorBadNamedCapture;
  return fail(
      ErrorCode::kInvalid, ErrorSource::kOperator,
      compiled->error() + (is_unsupported && has_named_group ? " (write a group without a name, and use {1})"
                           : is_unsupported ? " (RE2 has no look-around and no back-references; use `unless`)"
                                            : ""));
}

const RegexProfile& Regex::profile() const { return compiled_->profile; }

[[gnu::always_inline]] inline bool Regex::spend_on_search(std::size_t bytes) const {
  return spend_work(100 + profile().search_cost.of_text(bytes), kMatchingRegexes);
}

bool Regex::matches(std::string_view text) const {
  // In a long list, as of bots or referrers, nearly all expressions thus cost much less than their worst
  // case.
  constexpr std::size_t kShortTextBytes = 32;
  if (text.size() > kShortTextBytes && !may_contain(text, profile().required_text)) return false;
  return spend_on_search(text.size()) && compiled_->search(text, nullptr, 0);
}

bool Regex::match(std::string_view text, std::vector<std::string_view>& groups) const {
  std::array<re2::StringPiece, kMaxGroups + 1> found;
  const std::size_t count = std::min(group_count(), kMaxGroups);
  groups.clear();
  if (!spend_on_search(3 * text.size()) ||
      !compiled_->search(text, found.data(), static_cast<int>(count) + 1))
    return false;
  for (std::size_t i = 1; i <= count; ++i) groups.emplace_back(found[i].data(), found[i].size());
  return true;
}

std::size_t Regex::group_count() const { return compiled_->group_count; }

bool Regex::is_valid_replacement(std::string_view replacement) const {
  std::string error;
  if (compiled_->permanent) return compiled_->permanent->CheckRewriteString(to_piece(replacement), &error);
  return compiled_->compile()->CheckRewriteString(to_piece(replacement), &error);
}

void Regex::replace_all(std::string_view replacement, std::string& text) const {
  std::array<re2::StringPiece, kMaxGroups + 1> found;
  const int count = RE2::MaxSubmatch(to_piece(replacement)) + 1;
  const auto references = static_cast<std::size_t>(std::ranges::count(replacement, '\\'));
  std::string result;
  std::size_t copied = 0;  // the end of the last match
  bool has_matched = false;
  if (!spend_on_search(3 * text.size())) return;
  const std::shared_ptr<const RE2> held = compiled_->permanent ? nullptr : compiled_->evictable();
  const RE2& program = compiled_->permanent ? *compiled_->permanent : *held;
  for (std::size_t at = 0; at <= text.size() && program.Match(to_piece(text), at, text.size(),
                                                              RE2::UNANCHORED, found.data(), count);) {
    const auto begin = static_cast<std::size_t>(found[0].data() - text.data());
    const std::size_t end = begin + found[0].size();
    // A search may have read beyond its match, and the next one reads that text again.
    const std::size_t read_ahead =
        std::min<std::uint64_t>(text.size() - end, profile().has_loop ? text.size() : profile().atoms);
    if (!spend_on_search(read_ahead) ||
        !spend_work(kWorkPerOutputByte * (replacement.size() + references * found[0].size()),
                    "the output of `replace`"))
      return;
    at = begin == end ? end + 1 : end;
    // An empty match directly after another match does not count.
    if (std::exchange(has_matched, true) && end == copied) continue;
    result.append(text, copied, begin - copied);
    program.Rewrite(&result, to_piece(replacement), found.data(), count);
    copied = end;
  }
  text.replace(0, copied, result);
}

const std::string& Regex::expression() const { return compiled_->expression; }

struct RegexSet::Automaton {
  struct Program {
    explicit Program(std::int64_t max_bytes) : set(regex_options(max_bytes), RE2::UNANCHORED) {}
    RE2::Set set;
    bool is_compiled = false;
  };
  explicit Automaton(std::int64_t max_bytes) : memory(max_bytes) {}

  std::unique_ptr<const Program> compile(const std::vector<Member>& members) const {
    auto program = std::make_unique<Program>(memory.max_bytes());
    bool is_complete = true;
    for (std::size_t i = begin; i < end && is_complete; ++i)
      is_complete = program->set.Add(members[i].regex.expression(), nullptr) >= 0;
    program->is_compiled = is_complete && program->set.Compile();
    return program;
  }
  [[gnu::noinline]] std::shared_ptr<const Program> evictable(const std::vector<Member>& members) const {
    return std::static_pointer_cast<const Program>(memory.find_or_compile([&] { return compile(members); }));
  }

  std::unique_ptr<const Program> permanent;  // nullptr if the program is evictable
  RegexSearchCost cost;
  std::size_t begin = 0;  // the range of members in the program
  std::size_t end = 0;
  RegexMemory memory;
};

// Chooses the emptiest slot. Returns false if the member has no required text, or shares it with many others.
bool RegexSet::try_index(const Member& member) {
  const std::string& text = member.regex.profile().required_text;
  std::vector<std::uint32_t>* best = nullptr;
  for (std::size_t at = 0; at + kIndexedBytes <= text.size(); ++at) {
    std::vector<std::uint32_t>& slot = slots_[slot_of_window(text.data() + at, slots_.size())];
    if (best == nullptr || slot.size() <= best->size()) best = &slot;
  }
  if (best == nullptr || best->size() == kMaxRegexesPerSlot) return false;
  best->push_back(static_cast<std::uint32_t>(indexed_.size()));
  indexed_.push_back(member);
  return true;
}

void RegexSet::find_indexed(std::string_view text, std::vector<std::uint32_t>& to) const {
  if (!spend_work(32 * text.size(), kMatchingRegexes)) return;
  thread_local std::vector<std::size_t> used;  // reused, because a hit must not allocate
  used.clear();
  for (std::size_t at = 0; at + kIndexedBytes <= text.size(); ++at) {
    const std::size_t slot = slot_of_window(text.data() + at, slots_.size());
    if (!slots_[slot].empty()) used.push_back(slot);
  }
  std::sort(used.begin(), used.end());
  used.erase(std::unique(used.begin(), used.end()), used.end());
  for (const std::size_t slot : used) {
    for (const std::uint32_t index : slots_[slot]) {
      const Member& member = indexed_[index];
      if (member.regex.matches(text)) to.push_back(member.number);
    }
  }
}

RegexSet::RegexSet(std::vector<Member> members) : members_(std::move(members)) {
  if (members_.size() > kMaxUnindexedRegexes) {
    slots_.resize(std::bit_ceil(8 * members_.size()));
    std::erase_if(members_, [this](const Member& member) { return try_index(member); });
  }
  if (members_.size() <= kMaxSeparateRegexes) return;
  for (std::size_t begin = 0; begin < members_.size(); begin += kRegexesPerAutomaton) {
    const std::size_t end = std::min(begin + kRegexesPerAutomaton, members_.size());
    RegexProfile sum;
    for (std::size_t i = begin; i < end; ++i) {
      const RegexProfile& each = members_[i].regex.profile();
      if (!spend_work(each.compile_cost, kCompilingRegexes)) return;
      sum.atoms += each.atoms;
      sum.search_cost.add(each.search_cost);
    }
    auto automaton = std::make_shared<Automaton>(
        std::min(kMaxRegexSetBytes, 131'072 + 2048 * static_cast<std::int64_t>(sum.atoms)));
    automaton->begin = begin;
    automaton->end = end;
    automaton->cost = sum.search_cost;
    if (automaton->memory.is_permanent()) automaton->permanent = automaton->compile(members_);
    automata_.push_back(std::move(automaton));
  }
}

void RegexSet::find(std::string_view text, std::vector<std::uint32_t>& to) const {
  const auto try_each = [&](std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) {
      if (members_[i].regex.matches(text)) to.push_back(members_[i].number);
    }
  };
  if (!indexed_.empty()) find_indexed(text, to);
  if (automata_.empty()) return try_each(0, members_.size());
  for (const std::shared_ptr<const Automaton>& automaton : automata_) {
    if (!spend_work(automaton->cost.of_text(text.size()), kMatchingRegexes)) return;
    const auto held = automaton->permanent ? nullptr : automaton->evictable(members_);
    const Automaton::Program& program = automaton->permanent ? *automaton->permanent : *held;
    std::vector<int> found;
    RE2::Set::ErrorInfo error{RE2::Set::kNotCompiled};
    // A search that reports no members allocates nothing, and most searches find none.
    if (program.is_compiled && program.set.Match(to_piece(text), nullptr, &error))
      program.set.Match(to_piece(text), &found, &error);
    if (error.kind != RE2::Set::kNoError) {
      // This work is paid for, and whether it is needed depends on the version of RE2.
      const WorkBudget::Scope paid(nullptr);
      try_each(automaton->begin, automaton->end);
      continue;
    }
    for (const int i : found) to.push_back(members_[automaton->begin + static_cast<std::size_t>(i)].number);
  }
}

TextPattern::TextPattern(std::string_view pattern) : text_(pattern) {
  if (!is_regex_pattern(pattern)) return;
  if (Result<Regex> regex = Regex::from_pattern(pattern)) regex_ = *std::move(regex);
}

bool TextPattern::matches(std::string_view text) const {
  return regex_ ? regex_->matches(text) : matches_pattern(text_, text);
}

bool TextPattern::match(std::string_view text, std::vector<std::string_view>& captures) const {
  return regex_ ? regex_->match(text, captures) : match_pattern_with_captures(text_, text, captures);
}

std::size_t TextPattern::capture_count() const {
  return regex_ ? regex_->group_count() : static_cast<std::size_t>(std::ranges::count(text_, '*'));
}

}  // namespace meridian::http
