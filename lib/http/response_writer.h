#pragma once

#include <cstdint>
#include <string_view>

#include "lib/http/output_queue.h"
#include "lib/http/server.h"

namespace meridian::http {

// Frames one response as HTTP/1.1 (RFC 9112 sections 4, 6 and 7) into an output queue. Pure but for the
// queue; used again for each response of a connection.
class ResponseWriter {
 public:
  // `to`: the request's method and version; `keep_alive`: whether the client may send another request.
  void begin(Method method, Version version) {
    *this = ResponseWriter();
    to_head_ = method == Method::kHead;
    version_ = version;
  }
  // Returns whether the connection persists: false also where only its end can delimit the body.
  bool write_head(const ResponseStart& start, bool keep_alive, OutputQueue& out);
  void write_body(SharedBytes bytes, OutputQueue& out);
  // Returns false if the body's length differs from the announced one. Only cutting the connection then tells
  // the client.
  bool finish(std::string_view trailer_block, OutputQueue& out);
  // Takes up to so many bytes of the body out of the queue again, and copies what is left there. Returns how
  // many have to be written anew, before finish(), which may have been called.
  std::size_t withdraw_body_bytes(std::size_t bytes, OutputQueue& out);

  bool started() const { return framing_ != BodyFraming::kNotStarted; }
  bool finished() const { return finished_; }
  // Everything that this response put into the queue.
  std::uint64_t bytes() const { return bytes_; }
  void add_bytes(std::uint64_t bytes) { bytes_ += bytes; }
  // The part of bytes() up to the end of the head.
  std::uint64_t head_bytes() const { return head_bytes_; }

 private:
  enum class BodyFraming : std::uint8_t { kNotStarted, kNone, kLength, kChunked, kUntilClose };
  BodyFraming choose_framing(const ResponseStart& start) const;

  BodyFraming framing_ = BodyFraming::kNotStarted;
  Version version_ = Version::kHttp11;
  bool to_head_ = false;
  bool finished_ = false;
  bool overflown_ = false;  // more body than announced was offered
  std::uint64_t left_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t head_bytes_ = 0;
};

// "HTTP/1.1 200 OK\r\n". Servers send their own version whatever the request's was (RFC 9110 section 2.5).
void append_status_line(int status, std::string_view reason, OutputQueue& out);
// A 1xx head.
void append_informational(int status, std::string_view block, OutputQueue& out);

}  // namespace meridian::http
