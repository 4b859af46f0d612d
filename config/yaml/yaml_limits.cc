#include "config/yaml/yaml_limits.h"

#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <istream>
#include <streambuf>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "config/load/load_memory_guard.h"
#include "config/schema/values.h"

namespace meridian::config {
namespace {

// Thrown when a YAML limit is exceeded, because an exception is the only way to stop yaml-cpp's parser.
// load_yaml_within_limits() catches it.
struct LimitExceeded {
  FilePosition place;
  std::string message;
};

LimitExceeded too_deep(FilePosition place) {
  return {place, "lists and mappings are nested deeper than allowed: " + std::to_string(kMaxNesting)};
}

LimitExceeded too_many_values(FilePosition place) {
  return {place, "up to here the file has more values than allowed: " + std::to_string(kMaxValues)};
}

void require_parser_memory(std::size_t bytes) {
  if (!LoadMemoryGuard::may_allocate(bytes)) throw LimitExceeded{{}, LoadMemoryGuard::kMessage};
}

// Stream buffer that limits how far yaml-cpp reads ahead, to bound its memory use.
//
// A "[...]" or "{...}" collection may turn out to be a mapping key if ":" follows it. So the parser queues
// all its tokens, at over 100 bytes each, before it reports the first event. This class scans the text as the
// parser reads it, and limits the amount of punctuation between two events.
//
// The scan cannot tell syntax from quoted text, so its limits are far above the exact limits of
// DocumentBounds.
class LookaheadGuard final : public std::streambuf {
 public:
  explicit LookaheadGuard(std::string& text) : text_(text) {}

  // Resets the lookahead counters. Called for each value that the parser reports.
  void reset() { depth_ = cost_ = 0; }
  // Throws LimitExceeded if the parser could not read `text` without an event.
  void inspect_all(std::string_view text) {
    for (const char c : text) inspect(c);
  }

 private:
  static constexpr std::size_t kChunkBytes = 4096;
  static constexpr std::size_t kMaxOpenBrackets = 50'000;
  // Maximum `cost_`, which is a weighted count of the punctuation read since the parser's last event. One
  // JSON value costs at most 6, or slightly more if its text has punctuation, so 7 are allowed per value.
  static constexpr std::size_t kMaxCost = 7 * kMaxValues;
  static constexpr std::array<std::uint8_t, 256> kCosts = [] {
    std::array<std::uint8_t, 256> costs{};
    for (const char before_value : std::string_view("[{,"))
      costs[static_cast<unsigned char>(before_value)] = 4;
    for (const char indicator : std::string_view("]}:?&*!#"))
      costs[static_cast<unsigned char>(indicator)] = 2;
    costs['"'] = costs['\''] = 1;
    return costs;
  }();

  int_type underflow() override {
    if (offset_ == text_.size()) return traits_type::eof();
    char* const begin = text_.data() + offset_;
    const std::size_t size = std::min(kChunkBytes, text_.size() - offset_);
    inspect_all({begin, size});
    require_parser_memory(32 * size);  // for queued tokens
    offset_ += size;
    setg(begin, begin, begin + size);
    return traits_type::to_int_type(*begin);
  }
  void inspect(char c) {
    cost_ += kCosts[static_cast<unsigned char>(c)];
    if (previous_ == '-' && static_cast<unsigned char>(c) <= ' ') cost_ += 2;
    previous_ = c;
    if ((c == '[' || c == '{') && ++depth_ == kMaxNesting + 1) first_too_deep_ = place_;
    if ((c == ']' || c == '}') && depth_ > 0) --depth_;
    if (depth_ > kMaxOpenBrackets) throw too_deep(first_too_deep_);
    if (cost_ > kMaxCost) throw too_many_values(place_);
    place_ = c == '\n' ? FilePosition{place_.line + 1, 1} : FilePosition{place_.line, place_.column + 1};
  }

  std::string& text_;
  std::size_t offset_ = 0;
  std::size_t depth_ = 0;
  std::size_t cost_ = 0;
  char previous_ = 0;
  FilePosition place_{1, 1};
  FilePosition first_too_deep_;
};

// Enforces the file limits on the parser's events, before any node is built.
class DocumentBounds final : public YAML::EventHandler {
 public:
  explicit DocumentBounds(LookaheadGuard& input) : input_(input) {}
  std::size_t value_count() const { return total_.values; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (++documents_ > 1)
      throw LimitExceeded{to_file_position(mark), "a second document begins here; allowed: one"};
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add_leaf(mark, anchor, {1, 0}); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    // Treat an alias inside its own anchor as over the limit, because it would expand infinitely.
    const auto known = anchors_.find(anchor);
    add(mark, known == anchors_.end() ? Size{kMaxValues + 1, 0} : known->second);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    add_leaf(mark, anchor, {1, value.size() + tag_bytes(tag)});
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    begin(mark, anchor, tag);
  }
  void OnSequenceEnd() override { end(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    begin(mark, anchor, tag);
  }
  void OnMapEnd() override { end(); }

 private:
  struct Size {
    std::size_t values = 0;
    std::size_t bytes = 0;
  };
  struct Open {
    YAML::anchor_t anchor;
    Size before;
  };

  // Returns the number of bytes that a node's YAML tag adds to the document size. Tags must be counted,
  // because a %TAG directive can define a long prefix that is copied into every node that uses it. Untagged
  // nodes have the tag "?" or "!" and count as 0.
  static std::size_t tag_bytes(const std::string& tag) { return tag.size() > 1 ? tag.size() : 0; }
  void add(const YAML::Mark& mark, const Size& more) {
    input_.reset();
    total_.values += more.values;
    total_.bytes += more.bytes;
    if (total_.values > kMaxValues) throw too_many_values(to_file_position(mark));
    if (total_.bytes > kMaxFileBytes)
      throw LimitExceeded{to_file_position(mark),
                          "up to here the file has more text than allowed, with all aliases expanded: " +
                              show(Bytes{}, kMaxFileBytes)};
  }
  void add_leaf(const YAML::Mark& mark, YAML::anchor_t anchor, const Size& size) {
    add(mark, size);
    if (anchor != YAML::NullAnchor) anchors_.emplace(anchor, size);
  }
  void begin(const YAML::Mark& mark, YAML::anchor_t anchor, const std::string& tag) {
    if (open_.size() == kMaxNesting) throw too_deep(to_file_position(mark));
    open_.push_back({anchor, total_});
    add(mark, {1, tag_bytes(tag)});
  }
  void end() {
    const auto [anchor, before] = open_.back();
    open_.pop_back();
    if (anchor != YAML::NullAnchor)
      anchors_.emplace(anchor, Size{total_.values - before.values, total_.bytes - before.bytes});
  }

  LookaheadGuard& input_;
  int documents_ = 0;
  Size total_;
  std::vector<Open> open_;
  std::unordered_map<YAML::anchor_t, Size> anchors_;  // expanded size of each anchor
};

// The estimated memory use of a part of the configuration after loading.
struct ExpandedSize {
  std::size_t bytes = 0;
  std::size_t rules = 0;  // number of rules; their size is not included in `bytes`
};

void add_expanded_size(const YAML::Node& node, ExpandedSize& to) {
  constexpr std::size_t kValueBytes = 32, kListedMappingBytes = 256;
  // Use an explicit stack instead of recursion, because aliases can nest deeper than kMaxNesting.
  // Nodes still to visit. The bool is true if the node is inside a `rules` list.
  std::vector<std::pair<YAML::Node, bool>> pending = {{node, false}};
  while (!pending.empty()) {
    const auto [next, in_rule] = pending.back();
    pending.pop_back();
    if (!in_rule) to.bytes += kValueBytes + (next.IsScalar() ? next.Scalar().size() : 0);
    if (next.IsScalar()) continue;
    for (const auto& member : next) {
      if (next.IsSequence()) {
        if (!in_rule && member.IsMap()) to.bytes += kListedMappingBytes;
        pending.emplace_back(member, in_rule);
        continue;
      }
      const bool is_rules = member.first.IsScalar() && member.first.Scalar() == "rules";
      if (is_rules) to.rules += member.second.size();
      pending.emplace_back(member.first, in_rule);
      pending.emplace_back(member.second, in_rule || is_rules);
    }
  }
}

void check_expanded_size(const YAML::Node& document) {
  const YAML::Node defaults = document["site_defaults"];
  const YAML::Node sites = document["sites"];
  const std::size_t site_count = sites.IsDefined() && sites.IsSequence() ? sites.size() : 0;
  ExpandedSize of_defaults;
  if (defaults.IsDefined()) add_expanded_size(defaults, of_defaults);
  if (of_defaults.bytes * site_count > kMaxExpandedDefaultsBytes) {
    throw LimitExceeded{to_file_position(defaults),
                        "site_defaults: " + std::to_string(site_count) + " sites each get a copy of about " +
                            std::to_string(of_defaults.bytes) + " bytes, together more than allowed: " +
                            show(Bytes{}, kMaxExpandedDefaultsBytes)};
  }
  const std::string too_many_rules =
      "up to here the file has more rules than allowed: " + std::to_string(kMaxRules);
  std::size_t rules = of_defaults.rules;
  if (rules > kMaxRules) throw LimitExceeded{to_file_position(defaults), too_many_rules};
  std::size_t rule_bytes = 0;
  for (std::size_t i = 0; i < site_count; ++i) {
    ExpandedSize site = of_defaults;
    add_expanded_size(sites[i], site);
    rules += site.rules;
    rule_bytes += site.rules * site.bytes;
    if (rules > kMaxRules) throw LimitExceeded{to_file_position(sites[i]), too_many_rules};
    if (rule_bytes > kMaxExpandedRulesBytes) {
      throw LimitExceeded{to_file_position(sites[i]),
                          "each rule gets a copy of its site; up to here these are larger than allowed: " +
                              show(Bytes{}, kMaxExpandedRulesBytes)};
    }
  }
}

// Counts values and text like DocumentBounds.
SiteYamlSize count_yaml_values(const YAML::Node& node) {
  SiteYamlSize size;
  for (std::vector<YAML::Node> pending = {node}; !pending.empty();) {
    const YAML::Node next = pending.back();
    pending.pop_back();
    ++size.values;
    size.text_bytes += (next.Tag().size() > 1 ? next.Tag().size() : 0) + next.Scalar().size();
    if (next.IsScalar()) continue;
    for (const auto& member : next) {
      if (next.IsSequence()) {
        pending.emplace_back(member);
        continue;
      }
      pending.push_back(member.first);
      pending.push_back(member.second);
    }
  }
  return size;
}

}  // namespace

bool fits_yaml_lookahead(std::string_view text) {
  try {
    std::string unread;
    LookaheadGuard(unread).inspect_all(text);
    return true;
  } catch (const LimitExceeded&) {
    return false;
  }
}

SiteYamlSize measure_site_yaml(const YAML::Node& site) {
  SiteYamlSize size = count_yaml_values(site);
  ExpandedSize expanded;
  add_expanded_size(site, expanded);
  size.loaded_bytes = expanded.bytes;
  size.rules = expanded.rules;
  return size;
}

SiteSizeBudget::SiteSizeBudget(const YAML::Node& rest) : total_(count_yaml_values(rest)) {
  if (const YAML::Node defaults = rest["site_defaults"]; defaults.IsDefined())
    defaults_ = measure_site_yaml(defaults);
  total_.rules = defaults_.rules;
}

bool SiteSizeBudget::consume(const SiteYamlSize& site) {
  const std::size_t rules = defaults_.rules + site.rules;
  ++site_count_;
  total_.values += site.values;
  total_.text_bytes += site.text_bytes;
  total_.rules += rules;
  total_.loaded_bytes += rules * (defaults_.loaded_bytes + site.loaded_bytes);
  return total_.values <= kMaxValues && total_.text_bytes <= kMaxFileBytes && total_.rules <= kMaxRules &&
         total_.loaded_bytes <= kMaxExpandedRulesBytes &&
         defaults_.loaded_bytes * site_count_ <= kMaxExpandedDefaultsBytes;
}

YAML::Node load_yaml_within_limits(std::string_view text, Diagnostics& problems) {
  if (text.size() > kMaxFileBytes) {
    problems.add_error("", "the file has more than " + show(Bytes{}, kMaxFileBytes));
    return {};
  }
  try {
    std::string copy(text);
    LookaheadGuard input(copy);
    std::istream stream(&input);
    YAML::Parser parser(stream);
    DocumentBounds bounds(input);
    parser.HandleNextDocument(bounds);
    // Building the nodes cannot be interrupted. The count includes the values of aliases, which need no
    // nodes.
    constexpr std::size_t kNodeBytes = 600;
    require_parser_memory(kNodeBytes * std::min(bounds.value_count(), text.size() / 2) + 2 * text.size());
    YAML::Node document = YAML::Load(copy);
    if (!document.IsMap() && !document.IsSequence()) return document;
    // Avoid YAML::LoadAll: it loops forever on some inputs, such as a leading comma.
    parser.HandleNextDocument(bounds);
    if (document.IsMap()) check_expanded_size(document);
    return document;
  } catch (const LimitExceeded& exceeded) {
    problems.add_error_at(exceeded.place, "", exceeded.message);
  }
  return {};
}

void check_joined_document_size(const YAML::Node& document, Diagnostics& problems) {
  try {
    check_expanded_size(document);
  } catch (const LimitExceeded& exceeded) {
    problems.add_error_at({}, "include", exceeded.message);
  }
}

}  // namespace meridian::config
