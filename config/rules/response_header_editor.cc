#include "config/rules/response_header_editor.h"

#include <algorithm>

#include "lib/base/work_budget.h"

namespace meridian::config {
namespace {

bool is_vary_name(std::string_view name) {
  return name.size() == 4 && http::equals_ignoring_case(name, "Vary");
}

std::string_view value_of_header_line(std::string_view line) {
  line.remove_prefix(line.find(':') + 1);
  return line.substr(0, line.find('\r'));
}

// Returns a bit for the first character of a header name, in which case does not matter.
std::uint32_t bit_of_initial(char initial) { return 1U << (static_cast<unsigned>(initial) & 31U); }

// Appends the lines of `block` to `to`, but passes those with one of the `initials` to `edit_line` instead.
// Most lines of a hit need no edit, and are copied in runs.
template <class EditLine>
void copy_header_lines(std::string_view block, std::uint32_t initials, std::string& to,
                       const EditLine& edit_line) {
  std::size_t run = 0;
  for (std::size_t at = 0; at < block.size();) {
    const std::size_t end = std::min(block.find('\n', at), block.size() - 1) + 1;
    if ((bit_of_initial(block[at]) & initials) != 0) {
      to.append(block.data() + run, at - run);
      const std::string_view line = block.substr(at, end - at);
      edit_line(line.substr(0, line.find(':')), line);
      run = end;
    }
    at = end;
  }
  if (run < block.size()) to.append(block.data() + run, block.size() - run);
}

void append_edited_cookies(const HeaderEdits::Edit& edit, const TemplateInput& input,
                           std::span<const std::string_view> blocks, std::string& to) {
  for (const std::string_view block : blocks) {
    if (!spend_work(16 * block.size(), "editing headers")) return;
    for_each_header_line(block, [&](std::string_view name, std::string_view line) {
      if (!http::equals_ignoring_case(name, "Set-Cookie")) return;
      TemplateInput of_cookie = input;
      of_cookie.response_headers = line;
      edit.append_line(of_cookie, to);
    });
  }
}

}  // namespace

bool ResponseHeaderEditor::is_removed(std::string_view name, std::size_t first_list, int status) const {
  for (std::size_t i = first_list; i < lists_.size(); ++i) {
    if (!spend_work(8 * lists_[i]->edits().size(), "editing headers") || lists_[i]->removes(name, status))
      return true;
  }
  return false;
}

void ResponseHeaderEditor::add_to_vary(std::string_view names) {
  if (is_over_budget()) return;
  http::for_each_list_member(names, [this](std::string_view name) {
    if (vary_.empty())
      vary_.append(name);
    else if (!http::list_contains(vary_, name))
      vary_.append(", ").append(name);
    return spend_work(4 * vary_.size(), "listing headers for Vary");
  });
}

void ResponseHeaderEditor::keep_line(std::string_view name, std::string_view line) {
  if (merges_vary_ && is_vary_name(name))
    add_to_vary(value_of_header_line(line));
  else
    lines_.append(line);
}

std::string_view ResponseHeaderEditor::edit(const SiteActions& actions, const Response& response,
                                            const TemplateInput& input,
                                            std::span<const std::string_view> blocks) {
  lists_.assign(1, response.is_https ? &actions.https_response_headers : &actions.response_headers);
  for (std::size_t i = 0; i < actions.on_response.rules().size(); ++i) {
    if ((response.editing_rules >> i & 1U) != 0) lists_.push_back(&actions.on_response.rules()[i].headers);
  }
  bool edits_vary = false;
  std::uint32_t initials = 0;  // of the headers that may be removed or merged
  for (const HeaderEdits* const list : lists_) {
    for (const HeaderEdits::Edit& edit : list->edits()) {
      edits_vary = edits_vary || is_vary_name(edit.name);
      initials |= edit.name[0] == '*' ? ~0U : bit_of_initial(edit.name[0]);
    }
  }
  merges_vary_ = !actions.vary.empty() || response.vary_mask != 0 || edits_vary;
  if (merges_vary_) initials |= bit_of_initial('V');
  lines_.clear();
  vary_.clear();

  constexpr std::string_view kCorsPrefix = "Access-Control-";
  const bool replaces_cors = actions.cors && response.is_from_origin;
  if (replaces_cors) initials |= bit_of_initial(kCorsPrefix[0]);
  std::string_view removed_vary;
  for (const std::string_view block : blocks) {
    copy_header_lines(block, initials, lines_, [&](std::string_view name, std::string_view line) {
      if (replaces_cors && http::equals_ignoring_case(name.substr(0, kCorsPrefix.size()), kCorsPrefix))
        return;
      if (!is_removed(name, 0, response.status)) return keep_line(name, line);
      if (is_vary_name(name) && removed_vary.empty()) removed_vary = value_of_header_line(line);
    });
  }
  const auto keep_added = [&](std::size_t first_list) {
    for_each_header_line(added_, [&](std::string_view name, std::string_view line) {
      if (!is_removed(name, first_list, response.status)) keep_line(name, line);
    });
    added_.clear();
  };
  if (actions.cors) {
    actions.cors->append_response_lines(input.request->fields, added_);
    keep_added(0);
  }
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    const bool is_final = !edits_vary && i + 1 == lists_.size();
    for (const HeaderEdits::Edit& edit : lists_[i]->edits()) {
      if (edit.repeats_for_each_cookie)
        append_edited_cookies(edit, input, blocks, is_final ? lines_ : added_);
      else if (edit.applies_to_status(response.status))
        edit.append_line(input, is_final ? lines_ : added_);
    }
    if (!is_final) keep_added(i + 1);
  }
  if (!merges_vary_) return lines_;

  for (const std::string_view name : {"Accept-Encoding", "Available-Dictionary"}) {
    if (response.keeps_encoding_vary && !removed_vary.empty() && http::list_contains(removed_vary, name))
      add_to_vary(name);
  }
  for (const std::string& name : actions.vary) add_to_vary(name);
  for (std::size_t i = 0; i < response.rule_vary.size(); ++i) {
    if ((response.vary_mask >> i & 1U) != 0) add_to_vary(response.rule_vary[i]);
  }
  if (vary_.find('*') != std::string::npos && http::list_contains(vary_, "*")) vary_ = "*";
  if (!vary_.empty()) http::append_field(lines_, "Vary", vary_);
  return lines_;
}

}  // namespace meridian::config
