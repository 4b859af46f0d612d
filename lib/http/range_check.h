#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "lib/http/message.h"
#include "lib/http/range.h"

namespace meridian::http {

// The unit of the Range field in a request.
enum class RangeUnit : std::uint8_t { kNone, kBytes, kOther };
RangeUnit range_unit_of(const FieldList& request);

// Checks that the status, the Content-Range and the body length of one response to GET or HEAD agree, so that
// a part never passes for the whole. Several object stores answer a range request with the part, its
// Content-Range and status 200.
class RangeResponseCheck {
 public:
  enum class Result : std::uint8_t {
    kConsistent,    // after any correction
    kUnrequested,   // a 206 to a request without Range; only the requester may get it
    kInconsistent,  // only the requester may get it
    kInvalid,       // the body cannot be labelled truthfully; nobody may get it
  };

  // `requested`: the Range that the server was sent. `length`: the announced length of the body.
  Result check_head(const ResponseHead& head, RangeUnit requested, std::optional<std::uint64_t> length);
  // Returns the head to use in place of the checked one. Its fields are views of `checked`.
  const ResponseHead& corrected_head(const ResponseHead& checked) const {
    return correction_ ? correction_->head : checked;
  }

  // For a body of unannounced length. Returns false if it is now longer than its Content-Range.
  bool count_body_bytes(std::uint64_t bytes) {
    received_bytes_ += bytes;
    return received_bytes_ <= expected_bytes_.value_or(UINT64_MAX);
  }
  // Returns false if the body so far is shorter than its Content-Range.
  bool is_complete() const { return received_bytes_ >= expected_bytes_.value_or(0); }

 private:
  struct Correction {
    ResponseHead head;
    std::array<char, 70> content_range{};
  };

  Result check_200_without_range(const ResponseHead& head, RangeUnit requested);
  Result check_200_with_range(const ResponseHead& head, const ContentRange& range, RangeUnit requested,
                              std::optional<std::uint64_t> length);
  Result check_length(const ResponseHead& head, const ContentRange& range,
                      std::optional<std::uint64_t> length);
  Correction& make_correction(const ResponseHead& head, int status);

  std::unique_ptr<Correction> correction_;
  std::optional<std::uint64_t> expected_bytes_;
  std::uint64_t received_bytes_ = 0;
};

// Whether a response has status 200 although its Content-Range describes less than the whole.
bool is_partial_with_status_200(int status, const FieldList& fields);

}  // namespace meridian::http
