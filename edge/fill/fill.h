#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/fill/lag_room.h"
#include "edge/store/stored_head.h"
#include "edge/tiers/object.h"
#include "lib/base/bytes.h"
#include "lib/base/hash.h"
#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/stats/labels.h"

namespace meridian::edge {

class FillBoard;
class FillProducer;
class FillReader;

// The head of a response and what was decided about it: all that is needed before the first byte of the body.
struct FillHead {
  int status = 0;
  std::string phrase;        // the origin's own reason phrase; empty: the usual one. Not stored
  std::string block;         // field lines for clients, without framing, Age and Cache-Status
  std::string stored_block;  // replaces `block` in the cache if no-cache="x" excludes fields; else empty
  EdgeFields own;            // fields for the edge alone, stored beside those for clients
  ObjectMeta meta;           // freshness, also if the response is not stored
  std::optional<std::uint64_t> length;
  bool no_body = false;
  bool stored = false;    // the body is being kept
  bool sliced = false;    // the body is stored as slices, which other requests find in the store
  bool may_keep = false;  // a shared cache may store it, whether or not this one does
  stats::Tier tier = stats::Tier::kOrigin;  // where it comes from
  std::string_view reason = {};             // why it is not stored, as a NotStored token
  std::string vary;                         // canonical names; empty when there is no Vary
  std::string variant;                      // with a Vary: the key of the variant that this is
  std::string trailer_block;                // trailer fields, known only once the fill is whole
};

// The response of one fetch on its way to all requests that wait for it, on any worker. The worker that runs
// the fetch produces the body; readers take pieces by reference, each at its own pace. Thread-safe: one lock,
// held for a few instructions. A fill without a key cannot be joined: it has one reader, on the producer's
// worker, and takes no lock; the producer must hold the fill while it calls it.
class Fill : public std::enable_shared_from_this<Fill> {
 public:
  // The next action of a reader.
  enum class Verdict : std::uint8_t {
    kPending,  // no head yet
    kStream,   // the head is there, the body is coming or whole
    kObject,   // use object(): the origin has confirmed it
    kAlone,    // the response may not be shared: only the reader that started the fill may have it
    kFailed,   // error() says why; nothing was sent
  };
  enum class Body : std::uint8_t { kFlowing, kWhole, kBroken };

  // A reader's place in the body.
  struct Cursor {
    std::uint64_t offset = 0;
    bool is_left = false;                   // the fill continues without this reader
    std::optional<std::uint64_t> digest{};  // after that: of all bytes before `offset`, if known
  };
  struct View {
    Verdict verdict = Verdict::kPending;
    Body body = Body::kFlowing;
    bool producer_waits = false;  // the producer has paused and there is room again: call wake_producer()
    bool fell_behind = false;     // the next bytes have left memory: read them from backing()
    bool is_left = false;         // the fill goes on without this reader, which has to ask for the rest
  };

  // `owner` is the board of the worker that produces. An empty key: only the request that starts the fill
  // reads it. `began_seq` is the last purge that was applied here before the origin was asked.
  Fill(std::string key, FillBoard& owner, std::uint64_t began_seq = 0)
      : key_(std::move(key)), owner_(owner), alone_(key_.empty()), began_seq_(began_seq) {}

  const std::string& key() const { return key_; }
  // The first kind of edge that the fetch asks, as a wire::HopRole; kAsksNoEdge: it asks the origin alone. A
  // request that came to this edge as that kind or a later one must not wait for the fill: the edge that the
  // fetch asks might itself be waiting for that request.
  static constexpr std::uint8_t kAsksNoEdge = 255;
  void set_asks(std::uint8_t role) { asks_.store(role, std::memory_order_relaxed); }
  std::uint8_t asks() const { return asks_.load(std::memory_order_relaxed); }
  // Notes that a request has waited `stale_wait` for the head, so that others need not wait.
  void set_slow() { slow_.store(true, std::memory_order_relaxed); }
  bool is_slow() const { return slow_.load(std::memory_order_relaxed); }
  // The response is probably for the request that started the fill alone: others do not wait for its head.
  void set_doubtful() { doubtful_.store(true, std::memory_order_relaxed); }
  bool is_doubtful() const { return doubtful_.load(std::memory_order_relaxed); }
  // Notes that a reader has got all that it wanted, perhaps without the body (304), so the fetch was useful.
  void set_served() { served_.store(true, std::memory_order_relaxed); }
  bool has_served() const { return served_.load(std::memory_order_relaxed); }
  FillBoard& owner() const { return owner_; }
  std::uint64_t began_seq() const { return began_seq_; }
  View view() const;

  // --- for the producer, on its own loop ---
  // Before the head or the object: another edge has answered without asking the origin for this fill.
  void set_from_cache() { is_from_cache_ = true; }
  // The producer writes the head here, and then publishes it. No reader looks at it before.
  FillHead& draft_head() { return head_; }
  void publish_head(bool shareable, bool retain);
  void publish_head(FillHead&& head, bool shareable, bool retain) {
    head_ = std::move(head);
    publish_head(shareable, retain);
  }
  // `object` is what the origin has confirmed.
  void publish_object(Ref<const Object> object, int fwd_status, bool shareable);
  void publish_error(Error error);  // before the head: kFailed; after it: the body is broken
  // The fetch was given up, as no reader was left. A request that joins after all asks for itself.
  void abandon();
  void append(Slice piece);
  void finish(std::string trailer_block);
  // True when the fastest reader is a window behind: the producer should pause, and is woken by the reader
  // that makes room. Never true while the whole body is retained.
  bool should_pause();
  static constexpr std::uint64_t kWindow = 512 * 1024;
  // The window for a single reader, for which alone the unread bytes are held.
  static constexpr std::uint64_t kSoleWindow = 32 * 1024;
  std::size_t reader_count() const;
  // The number of readers so far, including those that have left.
  std::size_t readers_so_far() const;
  std::uint64_t produced_bytes() const;
  // From now on memory holds only the bytes that some reader still needs: the body will not be stored. A
  // reader may be a window behind the fastest one, or more while there is room. Beyond that the fill drops
  // the reader. With a `room`, the fill drops no more readers than the room allows, and none that could not
  // verify that a later fetch has the same body (`has_validator`: the head allows that). The producer waits
  // for the others.
  void stop_retaining(std::unique_ptr<LagRoom> room = nullptr, bool has_validator = false);
  // The first `readable` bytes can also be read from `body` (see Object::detached_body()). No reader holds up
  // the producer then: one that falls a window behind reads there. An empty `body` ends that.
  void set_backing(Ref<const RefCounted> body, std::uint64_t readable);
  // The whole body, for storing. Only after finish() on a retaining fill, or before anything was dropped.
  std::vector<Slice> take_body();
  // Sets the object that was made of the whole body for storing; before finish().
  void set_kept_object(Ref<const Object> object);

  // --- for readers ---
  // Valid when the verdict is kStream or kAlone; immutable from then on (the trailers: once the body is
  // whole).
  const FillHead& head() const { return head_; }
  Ref<const Object> object() const;
  // Valid when there is an object: the origin's status.
  int fwd_status() const { return fwd_status_; }
  bool is_from_cache() const { return is_from_cache_; }
  Error error() const;
  // Takes up to `max` pieces at the cursor and moves it. The view tells whether more will come.
  std::size_t read(Cursor& cursor, Slice* to, std::size_t max, View& view);
  // Where a reader that fell behind finds the body.
  Ref<const RefCounted> backing() const;
  // The reader has read so many bytes from backing(), or does not need them.
  void advance(Cursor& cursor, std::uint64_t bytes);
  // The reader needs so many bytes once more, and there is a backing().
  void go_back(Cursor& cursor, std::uint64_t bytes);
  // Notes that the reader has stalled, perhaps `for_long`. Returns true if the fill drops the reader, because
  // others wait for it or memory is held for it alone.
  bool leave_still(Cursor& cursor, bool for_long);
  // Whether a reader may join there: no byte from `offset` on is gone.
  bool has_from(std::uint64_t offset) const;
  // Whether all of the body has come, and is here.
  bool is_kept_whole() const;
  // Whether all of the body received so far is in memory, and stays there.
  bool is_kept() const;
  // See set_kept_object(); empty: there is none.
  Ref<const Object> kept_object() const;

 private:
  friend class FillBoard;
  // Holds the lock, unless the fill has but one reader.
  class MERIDIAN_TSA(scoped_lockable) Lock {
   public:
    explicit Lock(const Fill& fill) MERIDIAN_TSA(acquire_capability(fill.mutex_))
        MERIDIAN_TSA(no_thread_safety_analysis)
        : mutex_(fill.alone_ ? nullptr : &fill.mutex_) {
      if (mutex_ != nullptr) mutex_->lock();
    }
    ~Lock() MERIDIAN_TSA(release_capability()) MERIDIAN_TSA(no_thread_safety_analysis) {
      if (mutex_ != nullptr) mutex_->unlock();
    }
    Lock(const Lock&) = delete;
    Lock& operator=(const Lock&) = delete;

   private:
    Mutex* const mutex_;
  };
  struct Place {
    FillBoard* board = nullptr;
    std::atomic<bool>* posted = nullptr;
  };
  void attach(FillBoard& board, std::atomic<bool>& posted);
  void detach(FillBoard& board);
  // False when bytes that this reader needs are gone.
  [[nodiscard]] bool add_cursor(Cursor* cursor);
  void remove_cursor(const Cursor* cursor);
  void notify();
  void drop_read_locked() REQUIRES(mutex_);
  Cursor* burden_locked() const REQUIRES(mutex_);
  bool can_go_on_locked(const Cursor& slow) const REQUIRES(mutex_);
  bool may_leave_locked(const Cursor& slow) const REQUIRES(mutex_);
  void leave_slow_locked() REQUIRES(mutex_);
  void leave_locked(Cursor& slow) REQUIRES(mutex_);
  std::uint64_t lead_locked() const REQUIRES(mutex_);
  std::uint64_t window() const REQUIRES(mutex_) {
    return alone_ || cursors_.size() < 2 ? kSoleWindow : kWindow;
  }

  const std::string key_;
  FillBoard& owner_;
  const bool alone_;
  const std::uint64_t began_seq_;
  std::atomic<std::uint8_t> asks_{kAsksNoEdge};
  std::atomic<bool> slow_{false};
  std::atomic<bool> doubtful_{false};
  std::atomic<bool> served_{false};
  // When alone_: touched on the owner's loop only, as is the producer.
  FillReader* sole_reader_ = nullptr;
  const Cursor* sole_cursor_ = nullptr;
  FillProducer* producer_ = nullptr;
  // Guards the body as far as it is held, and its readers. Held while slices are appended or taken.
  mutable Mutex mutex_;
  View view_ GUARDED_BY(mutex_);
  FillHead head_;               // written before the verdict is published
  int fwd_status_ = 0;          // this too
  bool is_from_cache_ = false;  // this too
  Ref<const Object> object_ GUARDED_BY(mutex_);
  Ref<const Object> kept_object_ GUARDED_BY(mutex_);
  Error error_ GUARDED_BY(mutex_);
  struct Piece {
    std::uint64_t offset = 0;
    Slice slice;
  };
  bool retain_ GUARDED_BY(mutex_) = false;
  bool producer_waits_ GUARDED_BY(mutex_) = false;
  std::vector<Piece> pieces_ GUARDED_BY(mutex_);
  std::size_t first_piece_ GUARDED_BY(mutex_) = 0;     // those before it were dropped
  std::uint64_t first_offset_ GUARDED_BY(mutex_) = 0;  // everything before it was dropped
  std::uint64_t end_offset_ GUARDED_BY(mutex_) = 0;
  Ref<const RefCounted> backing_ GUARDED_BY(mutex_);
  std::uint64_t readable_ GUARDED_BY(mutex_) = 0;
  std::vector<Cursor*> cursors_ GUARDED_BY(mutex_);
  std::unique_ptr<LagRoom> lag_ GUARDED_BY(mutex_);
  bool has_validator_ GUARDED_BY(mutex_) = false;
  std::size_t left_ GUARDED_BY(mutex_) = 0;                  // readers that were dropped
  std::unique_ptr<RunningHash> dropped_ GUARDED_BY(mutex_);  // of everything before first_offset_
  std::size_t joined_ GUARDED_BY(mutex_) = 0;
  std::vector<Place> places_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
