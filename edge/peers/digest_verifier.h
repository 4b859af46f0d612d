#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/net/event_loop.h"
#include "lib/wire/body_records.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// Stands between the fetch from an edge that has announced digests and that fetch's handler. The handler sees
// an ordinary response, and gets only verified bytes: so nothing unverified reaches a client or a tier. A
// body that fails the check ends with on_error(), like one that breaks off.
//
// On the fetch's loop. The handler may destroy this object inside any call.
class DigestVerifier final : public upstream::FetchHandler {
 public:
  // Reports a failed check, given the reason and the number of good bytes. Returns the handler's error.
  using OnFailure = std::function<Error(wire::RecordError error, std::uint64_t verified_bytes)>;

  // `length`: of the body, if the other edge has announced it.
  DigestVerifier(EventLoop& loop, upstream::Fetch& fetch, upstream::FetchHandler& handler,
                 std::optional<std::uint64_t> length, OnFailure on_failure);

  // These replace pause() and resume() of the fetch.
  void pause();
  void resume();

  void on_informational(const http::ResponseHead& head) override { handler_.on_informational(head); }
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(SharedBytes bytes) override;
  void on_done(const http::FieldList& trailers) override;
  void on_error(const Error& error) override;
  void on_request_writable() override {}
  void on_upgraded(const http::ResponseHead&, std::unique_ptr<Stream>, SharedBytes) override {}

 private:
  void deliver();
  void fail(wire::RecordError error);

  upstream::Fetch& fetch_;
  upstream::FetchHandler& handler_;
  const std::optional<std::uint64_t> length_;
  const OnFailure on_failure_;
  wire::RecordDecoder decoder_;
  std::deque<SharedBytes> verified_;     // not delivered yet, because the handler has paused
  std::optional<std::string> trailers_;  // set once the whole body is verified
  bool is_paused_ = false;
  bool is_fetch_paused_ = false;
  bool has_ended_ = false;  // the handler has had on_done() or on_error()
  DeferredCall resumed_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace meridian::edge
