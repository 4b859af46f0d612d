#pragma once

#include <string>
#include <string_view>

#include "edge/purge/tag_hashes.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"

// Storage format of a response head.
//
// The Date and Via lines are omitted when they can be derived from the metadata. That saves 56 bytes per
// object, a fifth of a small object's overhead.
//
// Lines that only edges read are appended, such as Meridian-Cache-Control (RFC 9213). That header must be
// stored because a 304 may omit it. Without a stored copy, revalidation would wrongly fall back to
// Cache-Control.
namespace meridian::edge {

// Edge-only metadata of a stored head, appended after the header lines sent to clients. Uses no space when
// empty, as it is for most heads.
struct EdgeOnlyFields {
  std::string lines = {};  // the Meridian-Cache-Control header lines (RFC 9213)
  std::string tags = {};   // the response's purge tags, encoded as TagHashes
  bool more_tags = false;  // true if `tags` was truncated

  // Sequence number of the last purge that the sending peer edge had checked this response against. 0 if the
  // response did not come from a peer.
  std::uint64_t purge_checked_seq = 0;
  std::string aliases = {};  // see PurgeableObjectInfo::aliases

  TagHashes tag_hashes() const { return {tags, more_tags}; }
};
// A view of the EdgeOnlyFields in a stored head.
struct EdgeOnlyFieldsView {
  std::string_view lines;
  TagHashes tags;
  std::uint64_t purge_checked_seq = 0;
  std::string_view aliases = {};

  EdgeOnlyFields copy() const {
    return {std::string(lines), std::string(tags.bytes()), tags.is_incomplete(), purge_checked_seq,
            std::string(aliases)};
  }
};

// Converts a response head to its storage format, and appends `own`. Removes two lines that can be restored
// later, and records that in the flags of `meta`:
// - Date, if it is at most a few seconds before the response time.
// - This edge's own Via, if it is the last line.
// Other lines keep their order.
std::string encode_stored_head(std::string_view head, const EdgeOnlyFields& own, std::string_view via_name,
                               ObjectMeta& meta);
// Appends the edge-only metadata to a head that is stored verbatim, as for a partial response or a marker.
void append_edge_only_fields(const EdgeOnlyFields& own, std::string& stored_head);

// Returns the full head, restoring the lines that encode_stored_head() removed: Date first and our Via last.
// The result points into the object or `buffer`.
std::string_view restore_full_head(const Object& object, std::string_view via_name, std::string& buffer);
// Returns the stored header lines, without the edge-only metadata. Date and Via may be missing, because
// encode_stored_head() removes them; see restore_full_head().
std::string_view stored_header_lines(std::string_view stored_head);

EdgeOnlyFieldsView parse_edge_only_fields(std::string_view stored_head);
inline EdgeOnlyFieldsView parse_edge_only_fields(const Object& object) {
  return parse_edge_only_fields(object.head());
}

// Merges `other` into `to`, when two cached byte ranges of one body are combined. The result has the purge
// tags and aliases of both, and the lower of the two `purge_checked_seq` values.
void merge_edge_only_fields(const EdgeOnlyFieldsView& other, std::size_t max_tags, EdgeOnlyFields& to);

// Appends the header that passes a response's tag hashes to a peer: hexadecimal words, followed by "more" if
// the list is truncated.
void append_tag_hash_header(const TagHashes& tags, std::string& lines);
// Parses the tag hashes from a peer's response. Returns false if the header is missing or malformed.
[[nodiscard]] bool parse_tag_hash_header(const http::FieldList& response, TagList& to);

// Adds the URLs in `more` to a list of aliases, unless it has them.
void merge_aliases(std::string_view more, std::string& aliases);
// These two pass a response's aliases to a peer, as one Meridian-Alias line each.
void append_alias_headers(std::string_view aliases, std::string& lines);
std::string parse_alias_headers(const http::FieldList& response);

// Appends the response's edge-only header lines to `to`.
void append_edge_only_headers(const http::FieldList& response, std::string& to);

}  // namespace meridian::edge
