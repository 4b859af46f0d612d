#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/kinds.h"
#include "lib/coding/coding.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Whether the response names a content coding. Some origins answer with the "identity" that they were asked
// for, which is none.
bool is_encoded(const http::FieldList& response);
// Returns true if the response was compressed on the fly, as the owner of a key does for its peers. A second
// fetch gives other bytes, even if the content is the same.
bool is_unrepeatable_encoding(const http::FieldList& response);

// The header fields of a response, and those of its forms. Uses its memory again, so a hit allocates nothing.
class VariantHeaders {
 public:
  // `block`, the response's field lines, must outlive the calls below.
  void parse(std::string_view block);
  const http::FieldList& fields() const { return fields_; }
  // Whether the fields allow compression and promise a gain.
  bool is_compressible() const;
  // Whether Vary names a field by which the origin knows its visitors.
  bool varies_by_credentials() const;

  // How the fields of a form differ from those of the response.
  struct Changes {
    bool varies = false;              // Vary gets Accept-Encoding
    std::string_view deltas = {};     // the pattern of a dictionary; Vary gets Available-Dictionary
    std::string_view target = {};     // path and query, for a dictionary's id
    std::string_view known_tag = {};  // of a 304: the client's tag, in place of the response's
    coding::Coding coding = coding::Coding::kPlain;
    std::optional<std::uint64_t> mark = {};  // of a stored form; see coding::append_form_tag()
  };
  // The field lines; valid until the next call.
  std::string_view serialize(const Changes& changes);

 private:
  bool varies_by(std::string_view name) const;
  void append_vary(const Changes& changes);

  http::FieldList fields_;
  std::string lines_;
};

// Takes Accept-Encoding out of a canonical list of Vary names; see http::parse_vary().
void remove_accept_encoding(std::string& names);

// Appends the fields that an origin gets in place of the client's where the edge compresses: it accepts the
// plain form only, and the tags of forms become the origin's own. Adds the fields that these replace to
// `without`, and leaves out those that are there already. An Accept-Encoding in the site's `own` stays.
void append_identity_request_fields(const http::FieldList& request, const config::HeaderValues::Value& own,
                                    http::FieldSet& without, std::string& lines);

}  // namespace meridian::edge
