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
struct EdgeOnlyFields {
  std::string lines = {};  // our own targeted field
  std::string tags = {};   // the response's tags, for purges: TagWords
  bool more_tags = false;  // the response had more tags than these
  // For a response from another edge: the last event that this other edge had applied when it checked the
  // response. Else 0.
  std::uint64_t vouched_seq = 0;

  TagHashes tag_words() const { return {tags, more_tags}; }
};
// A view of the EdgeFields in a stored head.
struct EdgeOnlyFieldsView {
  std::string_view lines;
  TagHashes tags;
  std::uint64_t vouched_seq = 0;

  EdgeOnlyFields copy() const {
    return {std::string(lines), std::string(tags.bytes()), tags.is_incomplete(), vouched_seq};
  }
};

// Takes the Date line out of `head` when it is the time of the response or a few seconds before, and the last
// line when it is our own Via, and notes both in the flags of `meta`. The other lines stay in order; `own` is
// kept behind them.
std::string encode_stored_head(std::string_view head, const EdgeOnlyFields& own, std::string_view via_name,
                               ObjectMeta& meta);
// For heads that are kept as they are: of a part, of a marker.
void append_edge_only_fields(const EdgeOnlyFields& own, std::string& stored_head);

// Returns the whole head, with the lines that pack_head removed: Date first and our Via last. A view of the
// object or of `buffer`.
std::string_view restore_full_head(const Object& object, std::string_view via_name, std::string& buffer);
// Returns the head as stored, without those lines.
std::string_view stored_header_lines(std::string_view stored_head);

EdgeOnlyFieldsView parse_edge_only_fields(std::string_view stored_head);
inline EdgeOnlyFieldsView parse_edge_only_fields(const Object& object) {
  return parse_edge_only_fields(object.head());
}

// Keeps in `to` the fields that two parts of one body have in common.
void merge_edge_only_fields(const EdgeOnlyFieldsView& other, std::size_t max_tags, EdgeOnlyFields& to);

// Between edges: the words of a response's tags in hexadecimal digits, and "more" where they are not all.
void append_tag_hash_header(const TagHashes& tags, std::string& lines);
// Returns false if the text is malformed.
[[nodiscard]] bool parse_tag_hash_header(const http::FieldList& response, TagList& to);

// Appends the lines of a received response that only edges read.
void append_edge_only_headers(const http::FieldList& response, std::string& to);

}  // namespace meridian::edge
