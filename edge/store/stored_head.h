#pragma once

#include <string>
#include <string_view>

#include "edge/purge/tag_words.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"

// The head of a response as the tiers store it. Two lines that nearly every response has are left out,
// because they follow from the metadata: that saves 56 bytes an object, a fifth of a small object's overhead.
// Lines that only edges read are added, such as our own targeted field (RFC 9213): a later 304 need not
// repeat that field, and would otherwise be judged by Cache-Control.
namespace meridian::edge {

// The fields of a stored head that only edges read, behind the lines for clients. Most heads have none, which
// takes no space.
struct EdgeFields {
  std::string lines = {};  // our own targeted field
  std::string tags = {};   // the response's tags, for purges: TagWords
  bool more_tags = false;  // the response had more tags than these
  // For a response from another edge: the last event that this other edge had applied when it checked the
  // response. Else 0.
  std::uint64_t vouched_seq = 0;

  TagWords tag_words() const { return {tags, more_tags}; }
};
// A view of the EdgeFields in a stored head.
struct EdgeFieldsView {
  std::string_view lines;
  TagWords tags;
  std::uint64_t vouched_seq = 0;

  EdgeFields copy() const {
    return {std::string(lines), std::string(tags.bytes()), tags.more(), vouched_seq};
  }
};

// Takes the Date line out of `head` when it is the time of the response or a few seconds before, and the last
// line when it is our own Via, and notes both in the flags of `meta`. The other lines stay in order; `own` is
// kept behind them.
std::string pack_head(std::string_view head, const EdgeFields& own, std::string_view via_name,
                      ObjectMeta& meta);
// For heads that are kept as they are: of a part, of a marker.
void append_edge_fields(const EdgeFields& own, std::string& kept);

// Returns the whole head, with the lines that pack_head removed: Date first and our Via last. A view of the
// object or of `buffer`.
std::string_view whole_head(const Object& object, std::string_view via_name, std::string& buffer);
// Returns the head as stored, without those lines.
std::string_view lines_of(std::string_view kept);

EdgeFieldsView edge_fields(std::string_view kept);
inline EdgeFieldsView edge_fields(const Object& object) { return edge_fields(object.head()); }

// Keeps in `to` the fields that two parts of one body have in common.
void join_edge_fields(const EdgeFieldsView& other, std::size_t most_tags, EdgeFields& to);

// Between edges: the words of a response's tags in hexadecimal digits, and "more" where they are not all.
void append_tag_words(const TagWords& tags, std::string& lines);
// Returns false if the text is malformed.
[[nodiscard]] bool parse_tag_words(const http::FieldList& response, TagList& to);

// Appends the lines of a received response that only edges read.
void append_own_lines(const http::FieldList& response, std::string& to);

}  // namespace meridian::edge
