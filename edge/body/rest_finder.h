#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/edge_config.h"
#include "edge/body/body_identity.h"
#include "edge/body/body_source.h"
#include "edge/body/slice_source.h"
#include "edge/fill/fill_subscription.h"
#include "edge/fill/loop_context.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Repeats the lookup and the fetch of a request whose response has already started.
class RemainderSupplier {
 public:
  virtual const config::EdgeConfig& config() const = 0;
  // Returns the key of the request's response if it has no variants.
  virtual std::string entry_key() const = 0;

  // Allows every cold tier to be asked once more.
  virtual void restart_lookup() = 0;
  // Returns the stored response, fresh or not, or an empty Ref on a miss. Returns nullopt while a cold tier
  // is being asked; the body's listener is woken afterwards.
  virtual std::optional<Ref<const Object>> find_stored() = 0;

  // Returns true if the request may share a fetch of the rest with other requests.
  virtual bool may_share_fetch() const = 0;
  struct FetchParams {
    std::string_view validator;
    bool is_range = false;    // ask for the bytes from `begin` on, with If-Range
    std::uint64_t begin = 0;  // 0 unless is_range
    std::uint64_t skip = 0;   // the subscriber does not need this many bytes after `begin`
    bool is_shared = false;
  };
  // Subscribes the request to a running or new fetch.
  virtual void subscribe(const FetchParams& fetch) = 0;

 protected:
  ~RemainderSupplier() = default;
};

// The objects that the body sources of one request use. All of them outlive the sources.
struct BodySourceContext {
  LoopContext& loop;
  BodyListener& listener;
  FillSubscription& fill;  // progress of its fill must wake `listener`
  SliceSupplier& slices;
  RemainderSupplier& rest;
};

// Finds a new source for a body whose first source is gone: a stored copy, or else a new fetch.
class ReplacementSourceFinder {
 public:
  explicit ReplacementSourceFinder(const BodySourceContext& context);

  struct FindResult {
    enum class Kind : std::uint8_t { kPending, kObject, kFill, kFailed };
    Kind kind = Kind::kPending;
    Ref<const Object> object = {};  // kObject
    bool is_partial = false;        // kObject: slices are missing
    std::uint64_t base = 0;         // kFill: the offset at which the subscribed fill starts
  };
  // Continues the search for the bytes from `wanted.offset` on. A poll does not start a search.
  FindResult find(const BodyIdentity& identity, const ReadRequest& wanted);
  // Returns the cause of kFailed.
  std::string error() const;
  static constexpr std::string_view kMismatch = "the origin's second response does not match the first";

 private:
  enum class Phase : std::uint8_t { kIdle, kLookup, kFetch };
  bool is_readable(const Object& object, bool& is_partial) const;
  void fetch(const BodyIdentity& identity, std::uint64_t offset);
  FindResult check_fetch(const BodyIdentity& identity, std::uint64_t offset);
  bool schedule_retry();

  const BodySourceContext context_;
  Phase phase_ = Phase::kIdle;
  std::uint64_t fetch_begin_ = 0;
  bool must_fetch_alone_ = false;
  Timer retry_timer_;
  std::int64_t retry_until_ms_ = 0;
};

}  // namespace meridian::edge
