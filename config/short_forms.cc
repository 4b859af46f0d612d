#include "config/short_forms.h"

#include <algorithm>

#include "config/values.h"
#include "config/yaml_reader.h"

namespace meridian::config {
namespace {

bool read_short_path(std::string_view text, const std::string& folder, std::string& to) {
  const auto path = parse(FilePath{}, text);
  if (!path || path->empty()) return false;
  to = resolve_relative_path(folder, *path);
  return true;
}

}  // namespace

// Parses a redirect target. The nth "*" in the target stands for the text matched by the nth "*" in the
// rule's path. The request's query is kept unless the target has its own.
bool parse_shorthand(std::string_view text, const std::string&, RedirectConfig& to) {
  if (text.empty() || !parse(Text{}, text)) return false;
  const bool has_query =
      text.find('?') != std::string_view::npos || text.find("{query}") != std::string_view::npos;
  unsigned stars = 0;
  for (const char c : text) {
    if (c == '*')
      to.to.append("{").append(std::to_string(++stars)).append("}");
    else
      to.to += c;
  }
  if (!has_query) to.to.insert(std::min(to.to.find('#'), to.to.size()), "{query}");
  return true;
}

bool parse_shorthand(std::string_view text, const std::string& folder, RequireSignatureConfig& to) {
  return read_short_path(text, folder, to.keys_file);
}

bool parse_shorthand(std::string_view text, const std::string& folder, RequireLoginConfig& to) {
  return read_short_path(text, folder, to.users_file);
}

}  // namespace meridian::config
