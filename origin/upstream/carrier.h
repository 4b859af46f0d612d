#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "lib/base/bytes.h"
#include "lib/base/error.h"
#include "lib/http/message.h"
#include "origin/upstream/outgoing.h"

namespace meridian::upstream {

// How an exchange failed.
struct ExchangeFailure {
  // Only HTTP/2 can tell that the origin has done nothing for a request (RFC 9113 section 8.7).
  enum class Processing : std::uint8_t {
    kUnknown,
    kNotReceived,     // none: the connection was ending
    kRefused,         // none: the origin has refused the stream
    kMaybeProcessed,  // perhaps all: the origin has reset the stream, and the connection is well
  };
  Error error;
  bool response_begun = false;  // any byte of a response came
  Processing processing = Processing::kUnknown;
};

// Receives the events of an exchange. Every call but on_lines_dropped(), on_informational(), on_head(),
// on_body() and on_request_progress() ends it, and is the last thing that the carrier does. The carrier may
// be destroyed or used again inside any of them.
class ExchangeCallbacks {
 public:
  // A head that is about to be handed on had lines that are no fields, and is without them. The carrier may
  // not be destroyed inside this call.
  virtual void on_header_lines_dropped(std::size_t count) = 0;
  virtual void on_informational(const http::ResponseHead& head) = 0;
  virtual void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) = 0;
  virtual void on_body(SharedBytes bytes) = 0;
  // `reusable`: the carrier may serve another exchange.
  virtual void on_complete(const http::FieldList& trailers, bool reusable) = 0;
  virtual void on_failed(ExchangeFailure failure) = 0;
  virtual void on_protocol_switched(const http::ResponseHead& head, SharedBytes early) = 0;
  virtual void on_request_progress() = 0;

 protected:
  ~ExchangeCallbacks() = default;
};

struct ExchangeTimeouts {
  std::int64_t first_byte_ms = 0;
  std::int64_t between_bytes_ms = 0;
};

// Carries one exchange with an origin: a connection of HTTP/1.1, or a stream of HTTP/2. On one loop;
// destroying it ends the exchange.
class ExchangeTransport {
 public:
  struct Exchange {
    ExchangeCallbacks* callbacks = nullptr;
    OutgoingRequest* request = nullptr;
    bool is_head_request = false;  // the request is HEAD
    bool upgrade = false;          // a 101 is accepted
    ExchangeTimeouts timeouts;
    // More interim responses than this before one response are an attack or a fault.
    unsigned interim_responses = 32;
    // These two count in HTTP/2 alone; see Request.
    bool takes_trailers = false;
    std::optional<GrpcCall> call = {};
  };
  virtual ~ExchangeTransport() = default;
  // Sends the available part of the request. Calls no handler.
  virtual void begin(const Exchange& exchange) = 0;
  // Call this when more of the request can be sent. Calls no handler.
  virtual void send_more() = 0;
  // Between pause() and resume() on_body() is not called, and the origin is made to wait.
  virtual void pause() = 0;
  virtual void resume() = 0;
};

// The Content-Length of a head, if it is a number.
std::optional<std::uint64_t> declared_content_length(const http::ResponseHead& head);
// Server-sent events are silent for as long as nothing happens.
bool is_event_stream(const http::ResponseHead& head);

// One deadline is always enough: for the origin to take more of the request, for the first byte behind the
// whole request, or between two pieces of the response. Returns nullopt while the edge itself waits for the
// request's body, so the origin owes it nothing.
std::optional<std::int64_t> current_timeout_ms(const ExchangeTransport::Exchange& exchange, bool has_head);
// The origin's fault, in words, when that time has passed.
const char* timeout_reason(const ExchangeTransport::Exchange& exchange, bool has_head);

}  // namespace meridian::upstream
