#include "edge/store/stored_head.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include "edge/store/body_note.h"
#include "edge/store/stored_object.h"
#include "lib/http/date.h"
#include "lib/http/field_writer.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kDateName = "Date: ";
constexpr std::string_view kViaStart = "Via: 1.1 ";
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kMoreTags = "more";
// In the flags: 0, the Date line is in the head; n, it is the time of the response less n - 1 seconds.
constexpr unsigned kDateShift = 12;
constexpr std::int64_t kMaxDateCode = 7;
static_assert((kMaxDateCode << kDateShift) == kObjectDateMask);

constexpr std::size_t kDateLineBytes = kDateName.size() + http::kHttpDateBytes + kLineEnd.size();

// Returns the end of the line.
char* write_date_line(std::int64_t at_s, char* to) {
  to = http::copy_text(to, kDateName);
  http::format_http_date(at_s, to);
  return http::copy_text(to + http::kHttpDateBytes, kLineEnd);
}

// Where the line with this very date stands, or npos.
std::size_t find_date(std::string_view head, std::int64_t at_s) {
  std::array<char, kDateLineBytes> line;
  write_date_line(at_s, line.data());
  const std::size_t found = head.find(std::string_view(line.data(), line.size()));
  const bool whole = found == 0 || (found != std::string_view::npos && found >= kLineEnd.size() &&
                                    head.substr(found - kLineEnd.size(), kLineEnd.size()) == kLineEnd);
  return whole ? found : std::string_view::npos;
}

void take_out_date(std::string& head, ObjectMeta& meta) {
  for (std::int64_t code = 1; code <= kMaxDateCode; ++code) {
    const std::size_t found = find_date(head, meta.response_time_s - (code - 1));
    if (found == std::string_view::npos) continue;
    // A second Date line is the origin's mistake, and stays as it is.
    if (head.find(kDateName, found + kDateLineBytes) != std::string::npos || head.find(kDateName) != found)
      return;
    head.erase(found, kDateLineBytes);
    meta.flags = static_cast<std::uint16_t>(meta.flags | code << kDateShift);
    return;
  }
}

// Own parts stand one behind the other, each with its length in two bytes and what it is, in a byte that no
// line ends with.
enum class Own : std::uint8_t { kLines, kTags, kTagsAndMore, kVouched, kCount };
constexpr std::size_t kTailBytes = 3;
constexpr std::size_t kMostOwnBytes = 0xffff;

void append_own(Own what, std::string_view bytes, std::string& to) {
  to.append(bytes);
  to.push_back(static_cast<char>(bytes.size() & 0xffU));
  to.push_back(static_cast<char>(bytes.size() >> 8U));
  to.push_back(static_cast<char>(what));
}

// Takes the last one off; false: there is none.
bool take_own(std::string_view& kept, Own& what, std::string_view& bytes) {
  if (kept.size() < kTailBytes ||
      static_cast<unsigned char>(kept.back()) >= static_cast<unsigned char>(Own::kCount))
    return false;
  const std::string_view tail = kept.substr(kept.size() - kTailBytes);
  const auto low = static_cast<unsigned char>(tail[0]);
  const auto high = static_cast<unsigned char>(tail[1]);
  const std::size_t size = low + (std::size_t{high} << 8U);
  if (size + kTailBytes > kept.size()) return false;
  what = static_cast<Own>(tail[2]);
  bytes = kept.substr(kept.size() - kTailBytes - size, size);
  kept.remove_suffix(size + kTailBytes);
  return true;
}

}  // namespace

std::string pack_head(std::string_view head, const EdgeFields& own, std::string_view via_name,
                      ObjectMeta& meta) {
  std::string packed(head);
  meta.flags = static_cast<std::uint16_t>(meta.flags & ~(kObjectDateMask | kObjectOwnVia));
  take_out_date(packed, meta);
  const std::string via = std::string(kViaStart).append(via_name).append(kLineEnd);
  const bool begins_line = packed.size() == via.size() || packed.ends_with(std::string(kLineEnd).append(via));
  if (packed.ends_with(via) && begins_line) {
    packed.resize(packed.size() - via.size());
    meta.flags = static_cast<std::uint16_t>(meta.flags | kObjectOwnVia);
  }
  append_edge_fields(own, packed);
  return packed;
}

void append_edge_fields(const EdgeFields& own, std::string& kept) {
  if (!own.lines.empty() && own.lines.size() <= kMostOwnBytes) append_own(Own::kLines, own.lines, kept);
  if (!own.tags.empty() || own.more_tags) {
    const bool fits = own.tags.size() <= kMostOwnBytes;
    const bool more = own.more_tags || !fits;
    append_own(more ? Own::kTagsAndMore : Own::kTags, fits ? own.tags : std::string_view(), kept);
  }
  if (own.vouched_seq == 0) return;
  char bytes[sizeof own.vouched_seq];
  std::memcpy(bytes, &own.vouched_seq, sizeof bytes);
  append_own(Own::kVouched, {bytes, sizeof bytes}, kept);
}

std::string_view lines_of(std::string_view kept) {
  Own what{};
  std::string_view bytes;
  while (take_own(kept, what, bytes)) {
  }
  return kept;
}

EdgeFieldsView edge_fields(std::string_view kept) {
  EdgeFieldsView own;
  Own what{};
  std::string_view bytes;
  while (take_own(kept, what, bytes)) {
    if (what == Own::kLines) own.lines = bytes;
    if (what == Own::kTags || what == Own::kTagsAndMore) own.tags = {bytes, what == Own::kTagsAndMore};
    if (what == Own::kVouched && bytes.size() == sizeof own.vouched_seq)
      std::memcpy(&own.vouched_seq, bytes.data(), bytes.size());
  }
  return own;
}

// The note is the last part. It has the kind of vouched_seq and another size, which older releases skip.
std::optional<BodyNote> body_note(std::string_view kept) {
  Own what{};
  std::string_view bytes;
  BodyNote note;
  if (!take_own(kept, what, bytes) || what != Own::kVouched || bytes.size() != sizeof note)
    return std::nullopt;
  std::memcpy(&note, bytes.data(), sizeof note);
  return note;
}

void set_body_note(const BodyNote& note, std::string& kept, ObjectMeta& meta) {
  if (body_note(kept)) kept.resize(kept.size() - sizeof note - kTailBytes);
  append_own(Own::kVouched, {reinterpret_cast<const char*>(&note), sizeof note}, kept);
  if (meta.status != 0 && note.coding != coding::Coding::kPlain) meta.flags |= kObjectHitForMiss;
}

std::string_view whole_head(const Object& object, std::string_view via_name, std::string& buffer) {
  const ObjectMeta& meta = object.meta();
  const std::string_view lines = lines_of(object.head());
  if ((meta.flags & (kObjectDateMask | kObjectOwnVia)) == 0) return lines;
  // Every hit comes here, with the buffer of an earlier one: it only grows, so that nothing is cleared.
  const std::size_t most =
      kDateLineBytes + lines.size() + kViaStart.size() + via_name.size() + kLineEnd.size();
  if (buffer.size() < most) buffer.resize(most);
  char* to = buffer.data();
  const std::int64_t code = (meta.flags & kObjectDateMask) >> kDateShift;
  if (code != 0) to = write_date_line(meta.response_time_s - (code - 1), to);
  to = http::copy_text(to, lines);
  if ((meta.flags & kObjectOwnVia) != 0) {
    to = http::copy_text(to, kViaStart);
    to = http::copy_text(to, via_name);
    to = http::copy_text(to, kLineEnd);
  }
  return {buffer.data(), static_cast<std::size_t>(to - buffer.data())};
}

void join_edge_fields(const EdgeFieldsView& other, std::size_t most_tags, EdgeFields& to) {
  TagList tags(most_tags);
  for (const TagWords& words : {to.tag_words(), other.tags}) {
    for (std::size_t i = 0; i < words.size(); ++i) tags.add_word(words[i]);
    if (words.more()) tags.set_more();
  }
  to.tags = tags.view().bytes();
  to.more_tags = tags.view().more();
  to.vouched_seq = std::min(to.vouched_seq, other.vouched_seq);
}

void append_tag_words(const TagWords& tags, std::string& lines) {
  if (tags.empty()) return;
  std::string value;
  std::array<char, 16> digits;
  for (std::size_t i = 0; i < tags.size(); ++i) {
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), tags[i], 16);
    value.append(digits.data(), end.ptr).push_back(' ');
  }
  value.append(tags.more() ? kMoreTags : std::string_view());
  while (value.back() == ' ') value.pop_back();
  http::append_field(lines, http::field_name(http::FieldId::kMeridianTags), value);
}

bool parse_tag_words(const http::FieldList& response, TagList& to) {
  if (response.count(http::FieldId::kMeridianTags) != 1) return false;
  std::string_view value = response.value(http::FieldId::kMeridianTags);
  while (!value.empty()) {
    const std::string_view word = value.substr(0, value.find(' '));
    value.remove_prefix(std::min(word.size() + 1, value.size()));
    if (word == kMoreTags) {
      to.set_more();
      continue;
    }
    std::uint64_t bits = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), bits, 16);
    if (error != std::errc() || end != word.data() + word.size()) return false;
    to.add_word(bits);
  }
  return true;
}

void append_own_lines(const http::FieldList& response, std::string& to) {
  if (!response.has(http::FieldId::kMeridianCacheControl)) return;
  for (const http::Field& field : response) {
    if (field.id == http::FieldId::kMeridianCacheControl) http::append_field(to, field.name, field.value);
  }
}

}  // namespace meridian::edge
