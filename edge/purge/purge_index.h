#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "edge/purge/purge_challenges.h"
#include "edge/purge/purge_hash.h"
#include "edge/purge/purge_table.h"
#include "edge/purge/tag_hashes.h"
#include "lib/base/mutex.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// The effect of purges on a stored object.
enum class PurgeStatus : std::uint8_t {
  kUnpurged,
  // Soft-purged: the object is stale from the time of the purge, and is served only if the site allows stale
  // responses.
  kSoftPurged,
  kUnknown,     // the object predates the oldest purge in the index, so it must be revalidated before use
  kHardPurged,  // hard-purged; treated as a cache miss
};

struct PurgeCheckResult {
  PurgeStatus status = PurgeStatus::kUnpurged;
  std::int64_t stale_since_s = 0;  // time of the soft purge; valid for kSoftPurged
  std::uint64_t seq = 0;           // sequence number of the newest purge that caused this status
  bool is_unpurged() const { return status == PurgeStatus::kUnpurged; }
};

// The properties of an object that purges match against. The views need only be valid during the call.
struct PurgeableObjectInfo {
  std::string_view key;        // the primary cache key: "scheme://host[:port]/path[?query]"
  std::uint64_t key_hash = 0;  // hash_of_key() of `key`
  std::uint32_t site = 0;      // hash of the site's name; see site_id_from_name()
  TagHashes tags = {};
};

// An object's position in the purge log, which determines the purges that can affect it.
struct PurgeLogPosition {
  std::uint64_t fill_seq = 0;
  // For an object from another edge, the last purge that the other edge had applied when it checked the
  // object; otherwise `fill_seq`. Used only for purges that have been evicted from the index.
  std::uint64_t peer_checked_seq = 0;
};

struct SequencedPurge {
  std::uint64_t seq = 0;
  wire::Purge purge;
  // Wall-clock time at which the purge was requested. A soft purge makes objects stale from then on.
  std::int64_t time_s = 0;
  // True if this entry replaces discarded purges of the sites that it names (wire::is_purge_summary).
  bool is_summary = false;
};

// A site and a purge sequence number; see PurgeIndex::invalidate_sites().
struct SitePurgeCutoff {
  std::uint32_t site = 0;
  std::uint64_t seq = 0;
};

// The rules by which sites derive cache keys from URLs. Thread-safe.
class CacheKeyRules {
 public:
  virtual ~CacheKeyRules() = default;
  // Returns true if the URL has a query and its site drops or sorts query parameters. In that case sets `key`
  // to the resulting cache key.
  virtual bool try_rewrite_query(std::string_view url, std::string& key) const = 0;
  // If the URL uses an alias of a site, returns the URL with the site's canonical host, under which responses
  // are cached. Otherwise returns "".
  virtual std::string canonical_host_url(std::string_view url) const = 0;
};

// Indexes by target all purges that may still affect a cached object. Each cache hit is checked with a few
// hash lookups: for its URL, the URL's directories, its site and its tags. The cost of applying a purge is
// independent of the number of cached objects. The result equals wire::matches(), but may also match on a
// hash collision, or when a prefix ends within a query that the site rewrites.
//
// Reads are thread-safe, without locks, allocation or writes. Writers are serialized. Purges are visible to
// all readers once apply() has returned. Purges may arrive in any order, and more than once.
class PurgeIndex {
 public:
  struct Options {
    std::size_t max_records = 200'000;
    // Hash seed; 0 selects a random seed, so that an attacker cannot construct hash collisions.
    std::uint64_t seed = 0;
  };
  explicit PurgeIndex(Options options);
  PurgeIndex() : PurgeIndex(Options()) {}
  PurgeIndex(const PurgeIndex&) = delete;
  PurgeIndex& operator=(const PurgeIndex&) = delete;

  // Puts the purges into effect. Does not advance applied_seq(); call set_applied_seq() for that.
  void apply(std::span<const SequencedPurge> purges) EXCLUDES(writers_);
  void apply(std::uint64_t seq, const wire::Purge& purge, std::int64_t time_s) EXCLUDES(writers_);
  // Applies a purge that cannot be parsed, as a hard purge of everything.
  void apply_unparsable_purge(std::uint64_t seq) EXCLUDES(writers_);
  // Records that all purges up to `seq` are in effect and durable. The number never decreases.
  void set_applied_seq(std::uint64_t seq) EXCLUDES(watchers_mutex_);
  // Declares purges up to `seq` unknown, so that older objects are revalidated before use.
  void mark_purges_unknown_up_to(std::uint64_t seq) EXCLUDES(writers_);
  // Sets whether an unknown set of purges is missing. While it is, every cached object is revalidated before
  // use.
  void set_purges_missing(bool on) EXCLUDES(writers_);
  bool has_missing_purges() const { return has_missing_purges_.load(std::memory_order_acquire); }
  // Sets the rules by which sites derive cache keys from URLs.
  void set_key_rules(std::shared_ptr<const CacheKeyRules> rules) EXCLUDES(writers_);
  // Invalidates each listed site's objects that predate its cutoff, because purges may no longer match their
  // keys. Objects that another edge has checked after the cutoff remain valid.
  void invalidate_sites(std::span<const SitePurgeCutoff> marks) EXCLUDES(writers_);

  // Returns the sequence number up to which all purges are in effect and durable.
  std::uint64_t applied_seq() const { return applied_.load(std::memory_order_acquire); }
  PurgeCheckResult check_object(const PurgeableObjectInfo& subject, PurgeLogPosition age) const {
    if (age.fill_seq >= newest_.load(std::memory_order_acquire)) return {};
    return check_against_newer_purges(subject, age);
  }
  // Returns true if an object with this `fill_seq` is newer than every purge, so that no check is needed.
  bool is_newer_than_all_purges(std::uint64_t fill_seq) const {
    return fill_seq >= newest_.load(std::memory_order_acquire);
  }

  // Returns a counter, starting at 1, that increases whenever earlier check results may have changed. A
  // caller that reads it and then finds an object unpurged need not check again until it changes.
  std::uint64_t change_count() const { return changes_.load(std::memory_order_acquire); }

  // Returns the newest purge after `began_seq` that matches the object or has been evicted from the index, or
  // 0 if there is none. Used for an object whose fetch began at `began_seq`.
  std::uint64_t newest_matching_purge_seq(const PurgeableObjectInfo& subject, std::uint64_t began_seq) const {
    return is_newer_than_all_purges(began_seq) ? 0 : find_newest_matching_purge(subject, began_seq);
  }

  const PurgeChallenges& challenges() const { return challenges_; }

  // Notified on the writer's thread, under a lock, whenever applied_seq() has increased.
  class Watcher {
   public:
    virtual void on_purges_applied() = 0;

   protected:
    ~Watcher() = default;
  };
  void add_watcher(Watcher& watcher) EXCLUDES(watchers_mutex_);
  void remove_watcher(Watcher& watcher) EXCLUDES(watchers_mutex_);

  // record_dropped_object() counts an object removed because of purge `seq`; record_revalidation() counts an
  // object revalidated because of it.
  void record_dropped_object(std::uint64_t seq, std::uint64_t bytes);
  void record_revalidation(std::uint64_t seq) { count_purge_hit(seq); }

  // The number of cached objects that a purge has affected so far. recent_purge_hit_counts() returns these,
  // unordered, for the last kRecent purges that affected any.
  struct PurgeHitCount {
    std::uint64_t seq = 0;
    std::uint64_t objects = 0;
  };
  static constexpr std::size_t kRecent = 1024;
  std::vector<PurgeHitCount> recent_purge_hit_counts() const;
  std::uint64_t dropped_bytes() const { return dropped_bytes_.load(std::memory_order_relaxed); }
  std::uint64_t dropped_objects() const { return dropped_objects_.load(std::memory_order_relaxed); }
  std::uint64_t purge_floor_seq() const { return floor_.load(std::memory_order_acquire); }
  std::uint64_t newest_purge_seq() const { return newest_purge_seq_.load(std::memory_order_acquire); }
  std::size_t record_count() const { return records_.size(); }
  std::size_t footprint_bytes() const EXCLUDES(writers_);
  std::uint64_t applied_purge_count() const { return applied_purges_.load(std::memory_order_relaxed); }
  // Returns how often the record limit was exceeded, which raised the purge floor globally or for some sites.
  std::uint64_t overflow_count() const { return overflows_.load(std::memory_order_relaxed); }

 private:
  using Seq = std::atomic<std::uint64_t>;
  // The type of a record in the index. Each record may be restricted to one site.
  enum class Kind : std::uint8_t {
    kUrl,
    kPrefix,
    kWithin,  // a folder that contains the end of a longer purged prefix
    kTag,
    kAnyTag,      // the newest purge of any tag, for objects whose tag list is incomplete
    kSite,        // purge of a whole site
    kSiteCutoff,  // a site's cutoff; see invalidate_sites()
    kAll,         // purge of everything
    kSiteFloor,   // the sequence number up to which a site's purges have been evicted from the index
    kCount,
  };
  static constexpr std::size_t kKinds = static_cast<std::size_t>(Kind::kCount);
  static constexpr std::uint32_t kAnySite = 0;
  // The properties of one purge that the index stores in a record.
  struct PurgeStamp {
    std::uint64_t seq;
    bool hard;
    std::int64_t time_s;
  };
  class MatchAccumulator;
  // The set of lengths of purged prefixes, modulo 64.
  struct PrefixLengthSet {
    std::atomic<std::uint64_t> in_use{0};
    std::array<std::uint64_t, 64> newest = {};  // newest purge for each length; used by writers only
    void add_length(std::size_t length, std::uint64_t seq);
    void evict_up_to(std::uint64_t floor);
  };

  PurgeTable::Key make_record_key(Kind kind, std::uint64_t hash, std::uint32_t site) const;
  std::uint64_t newest_seq_of_kind(Kind kind) const {
    return newest_of_[static_cast<std::size_t>(kind)].load(std::memory_order_acquire);
  }
  PurgeCheckResult check_against_newer_purges(const PurgeableObjectInfo& subject, PurgeLogPosition age) const;
  std::uint64_t find_newest_matching_purge(const PurgeableObjectInfo& subject, std::uint64_t began_seq) const;
  MatchAccumulator collect_matches(const PurgeableObjectInfo& subject, PurgeLogPosition age) const;

  template <class Look>
  bool visit_candidate_hashes(PurgeTable::View records, const PurgeableObjectInfo& subject,
                              std::uint64_t fill_seq, const Look& visit) const;
  template <class Look>
  bool visit_prefix_hashes(PurgeTable::View records, std::size_t at, std::uint64_t ends, PrefixHasher& hashes,
                           const Look& visit) const;
  void add_purge_target(const wire::PurgeTarget& target, const PurgeStamp& mark) REQUIRES(writers_);
  void add_url_or_prefix(const wire::PurgeTarget& target, const CacheKeyRules* rules, const PurgeStamp& mark)
      REQUIRES(writers_);
  void add_prefix(std::string_view prefix, std::uint32_t site, const PurgeStamp& mark) REQUIRES(writers_);
  void put_record(Kind kind, std::uint64_t hash, std::uint32_t site, const PurgeStamp& mark)
      REQUIRES(writers_);
  void count_purge_hit(std::uint64_t seq);
  void evict_up_to(std::uint64_t floor) REQUIRES(writers_);
  void raise_newest_seq(std::uint64_t seq) REQUIRES(writers_);
  void enforce_record_limit() REQUIRES(writers_);
  bool evict_from_largest_sites() REQUIRES(writers_);

  const Options options_;
  const std::uint64_t seed_;
  // Sequence numbers of the newest purge overall and of each kind. Newer objects need no lookup.
  Seq newest_{0};
  std::array<Seq, kKinds> newest_of_ = {};
  Seq floor_{0};
  Seq changes_{1};
  std::atomic<bool> has_missing_purges_{false};
  Seq applied_{0};
  PurgeTable records_;
  PrefixLengthSet
      // Lengths of prefixes that end with "/", and of the enclosing folders of other prefixes.
      folder_lengths_;
  PrefixLengthSet other_lengths_;  // lengths of prefixes that do not end with "/"
  PurgeChallenges challenges_;
  Seq newest_purge_seq_{0};
  Seq applied_purges_{0};
  Seq overflows_{0};
  Seq dropped_objects_{0};
  Seq dropped_bytes_{0};
  struct HitCount {
    Seq seq{0}, objects{0};
  };
  // Hit counts, indexed by sequence number modulo kRecent; a later purge replaces an older one. A race
  // between the two may lose a count.
  const std::unique_ptr<HitCount[]> hits_ = std::make_unique<HitCount[]>(kRecent);
  // Guards `watchers_`, the event loops that wait for purges. Held while they are notified.
  Mutex watchers_mutex_;
  std::vector<Watcher*> watchers_ GUARDED_BY(watchers_mutex_);
  // Serializes writers; lookups take no lock. Held while a batch of purges is applied, which occasionally
  // includes a table rebuild.
  mutable Mutex writers_;
  std::shared_ptr<const CacheKeyRules> rules_ GUARDED_BY(writers_);
  std::shared_ptr<const CacheKeyRules> earlier_rules_ GUARDED_BY(writers_);
  // Sequence number of the newest known purge. `newest_` has this value unless purges are missing.
  std::uint64_t known_newest_ GUARDED_BY(writers_) = 0;
};

}  // namespace meridian::edge
