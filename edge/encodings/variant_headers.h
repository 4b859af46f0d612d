#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/coding/coding.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Returns true if the response has a content coding. "identity", which some origins echo from the request,
// does not count.
bool has_content_encoding(const http::FieldList& response);
// Returns true if the response was compressed on the fly by another edge. Fetching it again may yield
// different bytes, even for the same content.
bool is_compressed_on_the_fly(const http::FieldList& response);

// Parses a response's headers and rewrites them for its encoded variants. Reuses its buffers, so a cache hit
// allocates nothing.
class VariantHeaders {
 public:
  // Parses the response's header lines. `block` must outlive all later calls.
  void parse(std::string_view block);
  const http::FieldList& fields() const { return fields_; }
  // Returns true if Vary names Cookie or Authorization.
  bool varies_by_credentials() const;

  // The differences between the headers of an encoded variant and those of the response.
  struct HeaderChanges {
    bool varies = false;  // if true, add Accept-Encoding to Vary

    // URL pattern for Use-As-Dictionary; if set, Available-Dictionary is added to Vary.
    std::string_view dictionary_pattern = {};
    std::string_view target = {};     // request path and query, used as the compression dictionary's ID
    std::string_view known_tag = {};  // for a 304: the client's ETag, which replaces the response's
    coding::Coding coding = coding::Coding::kPlain;
    // Content hash of a stored variant; see coding::append_variant_etag().
    std::optional<std::uint64_t> content_hash = {};
  };
  // Returns the rewritten header lines, which are valid until the next call.
  std::string_view serialize(const HeaderChanges& changes);
  // Like serialize(), for the body that the edge has decompressed.
  std::string_view serialize_decoded();

 private:
  bool varies_by(std::string_view name) const;
  void append_vary(const HeaderChanges& changes);

  http::FieldList fields_;
  std::string lines_;
};

// Removes Accept-Encoding from a canonical list of Vary names; see http::parse_vary().
void remove_accept_encoding(std::string& names);

}  // namespace meridian::edge
