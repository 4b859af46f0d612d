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

#include "edge/purge/purge_challenge_store.h"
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
  std::uint64_t seq = 0;           // sequence number of the newest purge that caused `status`
  bool is_unpurged() const { return status == PurgeStatus::kUnpurged; }
};

// The properties of an object that purges match against. The views need only be valid during the call.
struct PurgeableObjectInfo {
  std::string_view key;        // the primary cache key: "scheme://host[:port]/path[?query]"
  std::uint64_t key_hash = 0;  // hash_of_key() of `key`
  std::uint32_t site = 0;      // hash of the site's name; see site_id_from_name()
  TagHashes tags = {};
  // The URLs under which the origin knows a rewritten object, each followed by a line feed. A purge of such a
  // URL, or of a prefix of it, matches the object too.
  std::string_view aliases = {};
  // True for a fetch that may yet get aliases. Only PurgeIndex::newest_matching_purge_seq() reads this.
  bool has_unknown_aliases = false;
};

// Purge sequence numbers that tell how old a cached object is. `fill_seq` is the last purge applied when its
// fetch began; only later purges can affect it.
struct PurgeLogPosition {
  std::uint64_t fill_seq = 0;
  // Sequence number of the last purge that a peer edge checked the object against. Equals `fill_seq` if the
  // object did not come from a peer. Consulted for purges that were evicted from the index, and for
  // invalidate_sites().
  std::uint64_t peer_checked_seq = 0;
};

struct SequencedPurge {
  std::uint64_t seq = 0;
  wire::Purge purge;
  // Wall-clock time at which the purge was requested. A soft purge makes objects stale from then on.
  std::int64_t time_s = 0;
  // True if this is a placeholder for purges that were discarded from the purge log. Its targets are the
  // affected sites, whose older objects must be revalidated (wire::is_purge_summary).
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

// An index of all purges that may still affect a cached object.
//
// Applying a purge only adds records, so its cost is independent of the number of cached objects. Each cache
// hit is then checked with a few hash lookups: for its URL, the URL's directories, its site and its tags.
//
// The result equals wire::purge_matches_object(), except for two kinds of false match: a hash collision, and
// a purged prefix that ends within a query that the site rewrites.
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
  // Forgets the purges with sequence numbers up to `seq`. Objects fetched before purge `seq` are then
  // revalidated before use.
  void mark_purges_unknown_up_to(std::uint64_t seq) EXCLUDES(writers_);
  // Sets whether this edge may have missed purges. While `on` is true, every cached object is revalidated
  // before use.
  void set_has_missing_purges(bool on) EXCLUDES(writers_);
  bool has_missing_purges() const { return has_missing_purges_.load(std::memory_order_acquire); }
  // Sets the rules by which sites derive cache keys from URLs.
  void set_key_rules(std::shared_ptr<const CacheKeyRules> rules) EXCLUDES(writers_);
  // For each listed site, invalidates the objects fetched before the given purge sequence number. Used when a
  // site's cache key rules change, because earlier purges may have named other keys. Objects that a peer edge
  // has checked against that purge remain valid.
  void invalidate_sites(std::span<const SitePurgeCutoff> marks) EXCLUDES(writers_);

  // Returns the sequence number up to which all purges are in effect and durable.
  std::uint64_t applied_seq() const { return applied_.load(std::memory_order_acquire); }
  PurgeCheckResult check_object_against_purges(const PurgeableObjectInfo& subject,
                                               PurgeLogPosition age) const {
    if (age.fill_seq >= newest_.load(std::memory_order_acquire)) return {};
    return check_against_newer_purges(subject, age);
  }
  // Returns true if an object with this `fill_seq` is newer than every purge, so that no check is needed.
  bool is_newer_than_all_purges(std::uint64_t fill_seq) const {
    return fill_seq >= newest_.load(std::memory_order_acquire);
  }

  // Returns a counter, starting at 1, that increases whenever earlier check results may have changed. A
  // caller that reads it and then finds an object unpurged need not check again until it changes.
  std::uint64_t index_version() const { return changes_.load(std::memory_order_acquire); }

  // Returns the sequence number of the newest purge after `began_seq` that matches the object, or 0 if there
  // is none. `began_seq` is the last purge applied before the object's fetch began. Purges that were evicted
  // from the index are assumed to match.
  std::uint64_t newest_matching_purge_seq(const PurgeableObjectInfo& subject, std::uint64_t began_seq) const {
    return is_newer_than_all_purges(began_seq) ? 0 : find_newest_matching_purge(subject, began_seq);
  }

  const PurgeChallengeStore& challenge_store() const { return challenges_; }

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
  void record_revalidation(std::uint64_t seq) { increment_purge_hit_count(seq); }

  // The number of cached objects that purge `seq` has removed or caused to be revalidated.
  // recent_purge_hit_counts() returns one entry for each of the last kRecent purges that affected any object,
  // in no particular order.
  struct PurgeHitCount {
    std::uint64_t seq = 0;
    std::uint64_t objects = 0;
  };
  static constexpr std::size_t kRecent = 1024;
  std::vector<PurgeHitCount> recent_purge_hit_counts() const;
  std::uint64_t purged_object_bytes() const { return dropped_bytes_.load(std::memory_order_relaxed); }
  std::uint64_t purged_object_count() const { return dropped_objects_.load(std::memory_order_relaxed); }
  std::uint64_t newest_evicted_purge_seq() const { return floor_.load(std::memory_order_acquire); }
  std::uint64_t newest_purge_seq() const { return newest_purge_seq_.load(std::memory_order_acquire); }
  std::size_t record_count() const { return records_.size(); }
  std::size_t footprint_bytes() const EXCLUDES(writers_);
  std::uint64_t applied_purge_count() const { return applied_purges_.load(std::memory_order_relaxed); }
  // Returns how often the index exceeded Options::max_records and had to evict old purges, of all sites or of
  // some.
  std::uint64_t record_limit_overflow_count() const { return overflows_.load(std::memory_order_relaxed); }

 private:
  using Seq = std::atomic<std::uint64_t>;
  // The type of a record in the index. Each record may be restricted to one site.
  enum class Kind : std::uint8_t {
    kUrl,
    kPrefix,
    // Marks a directory that contains a purged prefix not ending in "/". Purging the prefix "/img/logo" marks
    // "/img/".
    kWithin,
    kTag,
    kAnyTag,      // the newest purge of any tag, for objects whose tag list is incomplete
    kSite,        // purge of a whole site
    kSiteCutoff,  // invalidates a site's older objects; see invalidate_sites()
    kAll,         // purge of everything
    kSiteFloor,  // holds the sequence number of the newest purge that was evicted from the index for one site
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
  // Bit set of the lengths (modulo 64) of purged URL prefixes. Lookups hash only prefixes of these lengths.
  struct PrefixLengthSet {
    std::atomic<std::uint64_t> in_use{0};
    // Sequence number of the newest purge for each prefix length modulo 64. Used by writers only.
    std::array<std::uint64_t, 64> newest = {};
    void add_length(std::size_t length, std::uint64_t seq);
    void evict_up_to(std::uint64_t floor);
  };

  PurgeTable::Key make_record_key(Kind kind, std::uint64_t hash, std::uint32_t site) const;
  std::uint64_t newest_seq_for_record_kind(Kind kind) const {
    return newest_of_[static_cast<std::size_t>(kind)].load(std::memory_order_acquire);
  }
  PurgeCheckResult check_against_newer_purges(const PurgeableObjectInfo& subject, PurgeLogPosition age) const;
  std::uint64_t find_newest_matching_purge(const PurgeableObjectInfo& subject, std::uint64_t began_seq) const;
  MatchAccumulator collect_matching_purges(const PurgeableObjectInfo& subject, PurgeLogPosition age) const;

  template <class Look>
  bool visit_candidate_hashes(PurgeTable::View records, const PurgeableObjectInfo& subject,
                              std::uint64_t fill_seq, const Look& visit) const;
  template <class Look>
  bool visit_prefixes_of(PurgeTable::View records, std::string_view url, const Look& visit) const;
  template <class Look>
  bool visit_prefix_hashes(PurgeTable::View records, std::size_t at, std::uint64_t ends, PrefixHasher& hashes,
                           const Look& visit) const;
  void add_purge_target(const wire::PurgeTarget& target, const PurgeStamp& mark) REQUIRES(writers_);
  void add_url_or_prefix(const wire::PurgeTarget& target, const CacheKeyRules* rules, const PurgeStamp& mark)
      REQUIRES(writers_);
  void add_prefix(std::string_view prefix, std::uint32_t site, const PurgeStamp& mark) REQUIRES(writers_);
  void upsert_purge_record(Kind kind, std::uint64_t hash, std::uint32_t site, const PurgeStamp& mark)
      REQUIRES(writers_);
  void increment_purge_hit_count(std::uint64_t seq);
  void evict_purges_up_to_seq(std::uint64_t floor) REQUIRES(writers_);
  void advance_newest_purge_seq(std::uint64_t seq) REQUIRES(writers_);
  void enforce_record_limit() REQUIRES(writers_);
  bool evict_from_largest_sites() REQUIRES(writers_);

  const Options options_;
  const std::uint64_t seed_;
  // Sequence numbers of the newest purge, overall and per record kind. An object fetched after that purge
  // cannot match, so the lookup in `records_` is skipped.
  Seq newest_{0};
  std::array<Seq, kKinds> newest_of_ = {};
  Seq floor_{0};
  Seq changes_{1};
  std::atomic<bool> has_missing_purges_{false};
  Seq applied_{0};
  PurgeTable records_;
  PrefixLengthSet
      // Lengths of the directory parts of the purged URL prefixes. The directory part of both "/img/" and
      // "/img/logo" is "/img/".
      folder_lengths_;
  PrefixLengthSet other_lengths_;  // lengths of purged URL prefixes that do not end with "/"
  PurgeChallengeStore challenges_;
  Seq newest_purge_seq_{0};
  Seq applied_purges_{0};
  Seq overflows_{0};
  Seq dropped_objects_{0};
  Seq dropped_bytes_{0};
  struct HitCount {
    Seq seq{0}, objects{0};
  };
  // Number of objects that each recent purge has affected. A ring buffer, indexed by sequence number modulo
  // kRecent. An increment may be lost while a later purge takes over a slot.
  const std::unique_ptr<HitCount[]> hits_ = std::make_unique<HitCount[]>(kRecent);
  // Guards `watchers_`, the event loops that wait for purges. Held while they are notified.
  Mutex watchers_mutex_;
  std::vector<Watcher*> watchers_ GUARDED_BY(watchers_mutex_);
  // Serializes writers; lookups take no lock. Held while a batch of purges is applied, which occasionally
  // includes a table rebuild.
  mutable Mutex writers_;
  std::shared_ptr<const CacheKeyRules> rules_ GUARDED_BY(writers_);
  std::shared_ptr<const CacheKeyRules> earlier_rules_ GUARDED_BY(writers_);
  // Sequence number of the newest known purge. `newest_` equals it, except after
  // set_has_missing_purges(true), which sets `newest_` to UINT64_MAX.
  std::uint64_t known_newest_ GUARDED_BY(writers_) = 0;
};

}  // namespace meridian::edge
