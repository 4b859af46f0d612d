#include "config/load/diagnostics.h"

#include <algorithm>

#include "config/load/parsed_site_list.h"
#include "config/rules/work_limits.h"

namespace meridian::config {
namespace {

// Returns the Levenshtein distance, counting a swap of adjacent characters as one edit. Keeps only three
// matrix rows.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> before(b.size() + 1), last(b.size() + 1), row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) last[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = last[j - 1] + (a[i - 1] == b[j - 1] ? 0U : 1U);
      row[j] = std::min({change, last[j] + 1, row[j - 1] + 1});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
    std::swap(before, last);
    std::swap(last, row);
  }
  return last[b.size()];
}

}  // namespace

void Diagnostics::record_position(const std::string& path, FilePosition place) {
  if (diverted_notes_ != nullptr) return diverted_notes_->placed.push_back({path, place, ""});
  positions_.emplace(path, place);
}

std::uint64_t Diagnostics::scaled_work(std::uint64_t units) const {
  return age_ == DocumentAge::kStored ? units * kStoredDocumentFactor : units;
}

void Diagnostics::check_site_once(std::size_t site, SiteCheck check, std::uint64_t context,
                                  const std::function<bool()>& run) {
  if (is_over_budget_) return;
  const auto kind = static_cast<std::size_t>(check);
  const bool is_advice = check == SiteCheck::kWarnings;
  const std::uint64_t of_site = is_advice ? kSiteWork / 8 : scaled_work(kSiteWork);
  const std::uint64_t shared =
      (is_advice ? kDocumentWork / 8 : scaled_work(kDocumentWork)) - shared_work_[kind];
  const std::uint64_t limit = std::min(of_site, kReservedSiteWork + shared);
  const ParsedSite* const parsed =
      parsed_sites_ != nullptr && parsed_sites_->has_site(site) ? parsed_sites_->sites[site].get() : nullptr;
  // A skipped check costs as much as before, so that the cache changes no result.
  std::uint64_t spent = parsed != nullptr && parsed->passed_checks[kind] == (context | 1U)
                            ? parsed->check_work[kind].load()
                            : UINT64_MAX;
  if (spent > limit) {
    WorkBudget budget(limit);
    const std::size_t before = reasons_to_repeat_;
    const bool is_complete = budget.run(run);
    spent = budget.spent();
    if (budget.is_exceeded()) {
      const std::string path = "sites[" + std::to_string(site) + "]";
      add_error_at(find_position(budget.place().starts_with(path) ? budget.place() : path), path,
                   (is_advice ? "may lack warnings, because " : "") +
                       budget.describe(limit == of_site ? "a site" : "the document"));
      is_over_budget_ = !is_advice;
    } else if (is_complete && reasons_to_repeat_ == before && parsed != nullptr) {
      parsed->check_work[kind] = spent;
      parsed->passed_checks[kind] = context | 1U;
    }
  }
  shared_work_[kind] += spent - std::min(spent, kReservedSiteWork);
}

void Diagnostics::check_within_budget(const std::function<void()>& run) {
  WorkBudget budget(scaled_work(kSiteWork));
  budget.run(run);
  if (budget.is_exceeded()) add_error("", budget.describe("the document"));
}

// Returns false if the budget is exceeded, because the message may then be due to an unfinished check.
bool Diagnostics::spend_on_message(const std::string& path, std::string_view sentence) {
  spend_work(2000 + kWorkPerOutputByte * (path.size() + sentence.size()), "reporting mistakes");
  return !is_over_budget_at(path);
}

void Diagnostics::add_invalid_value(const std::string& path, std::string_view found,
                                    std::string_view allowed) {
  add_error(path, std::string("found ").append(found).append(", allowed: ").append(allowed));
}

void Diagnostics::add_error(const std::string& path, std::string_view sentence) {
  if (is_over_budget_at(path)) return;
  add_error_at(find_position(path), path, sentence);
}

void Diagnostics::add_error_at(FilePosition place, const std::string& path, std::string_view sentence) {
  if (!spend_on_message(path, sentence)) return;
  ++reasons_to_repeat_;
  error_paths_.insert(path);
  store_line(format_line(place, path, sentence));
}

void Diagnostics::warn_at(FilePosition place, const std::string& path, std::string_view sentence) {
  if (!spend_on_message(path, sentence)) return;
  ++reasons_to_repeat_;
  if (diverted_notes_ != nullptr)
    return diverted_notes_->placed.push_back({path, place, std::string(sentence)});
  warnings_.push_back(format_line(place, path, sentence));
}

void Diagnostics::promote_warnings() {
  for (Line& warning : warnings_) store_line(std::move(warning));
  warnings_.clear();
}

Diagnostics::Line Diagnostics::format_line(FilePosition place, const std::string& path,
                                           std::string_view sentence) const {
  const std::string& file = find_file(path);
  std::string text = file;
  if (place.line > 0) text += ":" + std::to_string(place.line) + ":" + std::to_string(place.column);
  text += ": ";
  if (!path.empty()) text += path + ": ";
  const std::size_t start = text.size();
  text.append(sentence);
  for (const auto& [quoted, replacement] : replacements_) {
    const std::size_t at = text.find(quoted, start);
    if (at != std::string::npos) text.replace(at, quoted.size(), replacement);
  }
  return {place, std::move(text), &file == &file_ ? "" : file};
}

const std::string& Diagnostics::find_file(const std::string& path) const {
  if (files_.empty()) return file_;
  const auto included = files_.find(path.substr(0, path.find('.')));
  return included == files_.end() ? file_ : included->second;
}

void Diagnostics::replace_quoted_value(std::string_view value, std::string replacement) {
  if (diverted_notes_ != nullptr) {
    diverted_notes_->replacements.emplace_back(value, std::move(replacement));
    return;
  }
  // Every message is searched for every entry, so their number is limited.
  constexpr std::size_t kMaxReplacements = 1000;
  if (replacements_.size() < kMaxReplacements)
    replacements_.emplace(quote_for_error_message(value), std::move(replacement));
}

const std::string* Diagnostics::find_replacement(std::string_view value) const {
  const auto found = replacements_.find(quote_for_error_message(value));
  return found == replacements_.end() ? nullptr : &found->second;
}

std::string Diagnostics::file_and_line(const std::string& path) const {
  return find_file(path) + ":" + std::to_string(find_position(path).line);
}

std::string Diagnostics::describe_place(const std::string& path) const {
  if (files_.empty()) return path;
  return path + " in " + file_and_line(path);
}

std::string Diagnostics::message_prefix(const std::string& path) const {
  return format_line(find_position(path), path, "").text;
}

void Diagnostics::merge(Diagnostics other) {
  for (Line& line : other.lines_) store_line({line.place, std::move(line.text), other.file_});
  for (Line& line : other.warnings_) warnings_.push_back({line.place, std::move(line.text), other.file_});
  omitted_ += other.omitted_;
  replacements_.merge(other.replacements_);
}

// Inserts an error in file order. Keeps only the first kMaxShown errors, because a file may have millions.
void Diagnostics::store_line(Line line) {
  const auto is_before = [](const Line& a, const Line& b) {
    if (a.included_file != b.included_file) return a.included_file < b.included_file;
    return a.place.line != b.place.line ? a.place.line < b.place.line : a.place.column < b.place.column;
  };
  const auto position = std::upper_bound(lines_.begin(), lines_.end(), line, is_before);
  lines_.insert(position, std::move(line));
  if (lines_.size() <= kMaxShown) return;
  lines_.pop_back();
  ++omitted_;
}

std::string Diagnostics::format_errors() const {
  std::string text;
  for (const Line& line : lines_) text.append(text.empty() ? "" : "\n").append(line.text);
  if (omitted_ > 0) text += "\nand " + std::to_string(omitted_) + " more";
  return text;
}

FilePosition Diagnostics::find_position(std::string path) const {
  while (!path.empty()) {
    if (const auto at = positions_.find(path); at != positions_.end()) return at->second;
    if (const auto place = parsed_sites_ ? parsed_sites_->find_position(path) : std::nullopt) return *place;
    const std::size_t cut = path.find_last_of(".[");
    path.resize(cut == std::string::npos ? 0 : cut);
  }
  const auto top = positions_.find("");
  return top == positions_.end() ? FilePosition{} : top->second;
}

std::string_view closest_known_key(std::string_view key, std::span<const std::string_view> known) {
  // Known keys are short, so a very long key cannot be a typo for any of them.
  if (key.size() > 64) return {};
  std::string_view best;
  std::size_t best_distance = std::max<std::size_t>(2, key.size() / 2) + 1;
  for (std::string_view candidate : known) {
    const std::size_t distance = edit_distance(key, candidate);
    if (distance < best_distance) best = candidate, best_distance = distance;
  }
  return best;
}

std::string quote_for_error_message(std::string_view text) {
  constexpr std::size_t kMaxShown = 80;
  std::string out = "\"";
  for (char c : text.substr(0, kMaxShown)) out += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
  return out + (text.size() > kMaxShown ? "...\"" : "\"");
}

}  // namespace meridian::config
