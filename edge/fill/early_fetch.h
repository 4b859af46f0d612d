#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "config/edge_config.h"
#include "edge/fill/asker.h"
#include "edge/fill/fill.h"
#include "edge/fill/loop_context.h"
#include "edge/fill/origin_fetch.h"
#include "lib/http/target_uri.h"
#include "lib/wire/hot_object.h"

namespace meridian::edge {

// Fetches a response that no client has asked for here from the edge that has it stored. Never asks the
// origin. Destroying it lets a running fetch continue. On one loop.
class PeerPrefetch final : private FetchRequester {
 public:
  enum class Outcome : std::uint8_t {
    kStarted,      // `done` is to follow
    kStored,       // and this edge has it now
    kPresent,      // this edge had it
    kGone,         // the other edge did not have it any more, or this one may not store it
    kNotEligible,  // another edge of this region owns it, or the site's responses are not fetched early
  };
  static constexpr std::size_t kOutcomes = 5;
  // `done` takes kStored or kGone, once, never inside start(). `done` must not destroy this.
  using Done = std::function<void(Outcome)>;
  PeerPrefetch(LoopContext& context, Done done) : context_(context), done_(std::move(done)) {}
  ~PeerPrefetch();
  PeerPrefetch(const PeerPrefetch&) = delete;
  PeerPrefetch& operator=(const PeerPrefetch&) = delete;

  enum class Keys : std::uint8_t { kOwn, kAny };
  // Once. `holder`: the number of the other edge. `keys`: whether this edge must own the key.
  Outcome start(const wire::HotObject& object, std::uint16_t holder, Keys keys = Keys::kOwn);
  // The bytes of the body that have arrived so far.
  std::uint64_t bytes() const { return fill_ ? fill_->body().size() : 0; }

 private:
  // FetchAsker
  void on_informational(const http::ResponseHead&) override {}
  void on_upgraded(const http::ResponseHead&, std::unique_ptr<Stream>, SharedBytes) override {}
  void on_request_writable() override {}
  void on_fetch_finished() override;

  // The site with its rules, for an anonymous request. SiteTable::kNone: the response may differ by what the
  // request does not show, or is not to be fetched.
  std::size_t choose_site(const http::RequestHead& head, SiteView& view);
  bool is_cached_locally() const;

  LoopContext& context_;
  const Done done_;
  http::TargetKey key_;
  std::shared_ptr<Fill> fill_;
  OriginFetch* fetch_ = nullptr;  // owned by its loop; set while it runs
};

}  // namespace meridian::edge
