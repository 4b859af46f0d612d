#include "config/rules/redirect_map.h"

#include <algorithm>
#include <bit>

#include "lib/base/bounded_file.h"
#include "lib/base/hash.h"
#include "lib/http/message.h"
#include "lib/http/text/chars.h"
#include "lib/http/url/target_uri.h"
#include "lib/http/url/url_parts.h"

namespace meridian::config {
namespace {

// Splits one line of CSV (RFC 4180). Returns false if a quote is not closed.
bool split_csv_line(std::string_view line, char separator, std::vector<std::string>& to) {
  to.assign(1, {});
  bool is_quoted = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '"' && is_quoted && line.substr(i + 1).starts_with('"'))
      to.back() += line[++i];
    else if (c == '"' && (is_quoted || http::trim(to.back()).empty()))
      is_quoted = !is_quoted;
    else if (c == separator && !is_quoted)
      to.emplace_back();
    else
      to.back() += c;
  }
  for (std::string& field : to) field = std::string(http::trim(field));
  // Spreadsheets export empty columns.
  while (to.size() > 1 && to.back().empty()) to.pop_back();
  return !is_quoted;
}

// Spreadsheets also export with tabs, and in some languages with semicolons.
char separator_of_csv_line(std::string_view line) {
  if (line.find(',') != std::string_view::npos) return ',';
  if (http::trim(line).find('\t') != std::string_view::npos) return '\t';
  return line.find(';') != std::string_view::npos ? ';' : ',';
}

// Percent-encodes the spaces and non-ASCII bytes that lists of redirects often have.
std::string encode_listed_url(std::string_view url) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : url) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte > ' ' && byte < 0x7f)
      encoded += c;
    else
      encoded.append(1, '%').append(1, kHex[byte >> 4U]).append(1, kHex[byte & 15U]);
  }
  return encoded;
}

}  // namespace

Result<std::shared_ptr<const RedirectMap>> RedirectMap::load(const std::string& file) {
  const Result<std::string> text = read_bounded_file(file, kMaxFileBytes);
  if (!text) return Failure(text.error());
  return parse(*text, file);
}

Result<std::shared_ptr<const RedirectMap>> RedirectMap::parse(std::string_view text,
                                                              const std::string& file) {
  auto map = std::make_shared<RedirectMap>();
  map->content_hash_ = hash_bytes(text);
  map->slots_.resize(std::bit_ceil(static_cast<std::size_t>(std::ranges::count(text, '/')) / 2 + 1));
  std::vector<std::string> fields;
  char separator = 0;  // the first line decides
  for (std::uint32_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    if (line.find_first_not_of(" \t,;") == std::string_view::npos || line.starts_with('#')) continue;
    if (separator == 0) {
      separator = separator_of_csv_line(line);
      const bool is_heading = line.find('/') == std::string_view::npos;
      if (is_heading) continue;
    }
    const std::string problem =
        split_csv_line(line, separator, fields) ? map->add_line(fields, number) : "a quote is not closed";
    if (!problem.empty()) {
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  std::string(file).append(":").append(std::to_string(number)).append(": ").append(problem));
    }
  }
  return std::shared_ptr<const RedirectMap>(std::move(map));
}

// The messages quote no cell, because they leave the edge, and the file may be something else.
std::string RedirectMap::add_line(const std::vector<std::string>& fields, std::uint32_t line) {
  if (fields.size() < 2 || fields.size() > 3)
    return "found " + std::to_string(fields.size()) + (fields.size() == 1 ? " column" : " columns") +
           ", allowed: from,to or from,to,status; a URL with a comma needs quotes";
  Entry entry{.source = {}, .target = encode_listed_url(fields[1]), .line = line};
  if (fields.size() == 3) {
    constexpr std::string_view kStatuses[] = {"301", "302", "303", "307", "308"};
    if (std::ranges::count(kStatuses, fields[2]) == 0)
      return "found the status in another form, allowed: 301, 302, 303, 307, 308";
    entry.status = static_cast<std::uint16_t>(300 + fields[2][2] - '0');
  }
  const std::string& target = entry.target;
  if (!target.starts_with('/') && !target.starts_with("http://") && !target.starts_with("https://"))
    return "found the target in another form, allowed: a path or a URL";

  const std::string from = encode_listed_url(fields[0]);
  const http::UrlParts parts = from.starts_with('/')
                                   ? http::UrlParts{.scheme = {}, .authority = {}, .origin = {}, .rest = from}
                                   : http::split_url(from);
  const bool has_host = !from.starts_with('/');
  http::UrlCacheKey key;
  if ((has_host && parts.authority.find('.') == std::string_view::npos && !parts.has_scheme) ||
      http::make_cache_key(parts.has_scheme ? parts.scheme : "https", has_host ? parts.authority : "host",
                           parts.rest.empty() ? "/" : parts.rest, {}, key) != http::UriError::kNone)
    return "found the source in another form, allowed: a path or a URL, without a fragment";
  const std::string_view host = has_host ? key.authority() : "";
  const std::string_view path = key.path().substr(0, key.path().find('?'));
  const std::string_view query = key.path().substr(path.size());
  if (path.ends_with('*')) return "the source is a pattern; use a rule with `redirect`";
  if (target == key.path()) return "the source redirects to itself";
  if (const Entry* const earlier = find_exactly(host, path, query)) {
    if (earlier->target == target && earlier->status == entry.status) return {};
    return "the source has another redirect in line " + std::to_string(earlier->line);
  }
  has_hosts_ = has_hosts_ || has_host;
  has_queries_ = has_queries_ || !query.empty();
  entry.source.append(host).append(key.path());
  entry.next = std::exchange(slots_[slot_of(path, query)], static_cast<std::uint32_t>(entries_.size() + 1));
  entries_.push_back(std::move(entry));
  return {};
}

std::size_t RedirectMap::slot_of(std::string_view path, std::string_view query) const {
  const std::uint64_t hash = hash_bytes(path);
  return (query.empty() ? hash : hash_bytes(query, hash)) & (slots_.size() - 1);
}

const RedirectMap::Entry* RedirectMap::find_exactly(std::string_view host, std::string_view path,
                                                    std::string_view query) const {
  for (std::uint32_t at = slots_[slot_of(path, query)]; at != 0; at = entries_[at - 1].next) {
    const std::string_view source = entries_[at - 1].source;
    if (source.size() == host.size() + path.size() + query.size() && source.starts_with(host) &&
        source.substr(host.size()).starts_with(path) && source.ends_with(query))
      return &entries_[at - 1];
  }
  return nullptr;
}

std::optional<RedirectMap::Redirect> RedirectMap::find(std::string_view authority, std::string_view path,
                                                       std::string_view query) const {
  const auto with_query = [&](std::string_view wanted) {
    const Entry* const of_host = has_hosts_ ? find_exactly(authority, path, wanted) : nullptr;
    return of_host != nullptr ? of_host : find_exactly({}, path, wanted);
  };
  if (const Entry* const exact = has_queries_ && !query.empty() ? with_query(query) : nullptr)
    return Redirect{exact->status, exact->target};
  const Entry* const entry = with_query({});
  if (entry == nullptr) return std::nullopt;
  Redirect redirect{entry->status, entry->target};
  std::string& location = redirect.location;
  if (location.find('?') == std::string::npos)
    location.insert(std::min(location.find('#'), location.size()), query);
  return redirect;
}

}  // namespace meridian::config
