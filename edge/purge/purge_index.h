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
#include "edge/purge/tag_words.h"
#include "lib/base/mutex.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// The effect of purges on a stored object.
enum class PurgeStatus : std::uint8_t {
  kUnpurged,
  // A soft purge: the object is stale since then, and served as far as the site allows stale responses.
  kSoftPurged,
  kUnknown,     // older than the remembered purges: the object is revalidated before it is used
  kHardPurged,  // a hard purge: the object counts as missing
};

struct PurgeCheckResult {
  PurgeStatus status = PurgeStatus::kUnpurged;
  std::int64_t stale_since_s = 0;  // of kStale
  std::uint64_t seq = 0;           // the newest purge that led to it
  bool is_unpurged() const { return status == PurgeStatus::kUnpurged; }
};

// The properties of an object that purges refer to: views that live as long as the call.
struct PurgeSubject {
  std::string_view key;        // the primary one: "scheme://host[:port]/path[?query]"
  std::uint64_t key_hash = 0;  // hash_of_key(key)
  std::uint32_t site = 0;      // site_number()
  TagHashes tags = {};
};

// The age of an object relative to purges.
struct PurgeLogPosition {
  std::uint64_t fill_seq = 0;
  // For an object from another edge: the purges that the other edge had applied when it checked the object.
  // Otherwise fill_seq. Used only for purges that are no longer remembered.
  std::uint64_t peer_checked_seq = 0;
};

struct SequencedPurge {
  std::uint64_t seq = 0;
  wire::Purge purge;
  // When the purge was requested, wall clock: a soft purge makes objects stale from then on.
  std::int64_t time_s = 0;
  // Stands for discarded purges of the sites that it names (wire::is_purge_summary).
  bool is_summary = false;
};

// A site, and a purge number up to which something applies to it.
struct SitePurgeCutoff {
  std::uint32_t site = 0;
  std::uint64_t seq = 0;
};

// The rules by which sites form cache keys from URLs. Any thread.
class CacheKeyRules {
 public:
  virtual ~CacheKeyRules() = default;
  // Whether the URL has a query, and the site of its host drops or sorts query parameters. If so, sets `key`
  // to the resulting key.
  virtual bool rewrites_query(std::string_view url, std::string& key) const = 0;
  // The URL at the site's own host, under which responses are stored, if this one has another name of the
  // site; else "".
  virtual std::string canonical_host_url(std::string_view url) const = 0;
};

// All purges that may still affect an object, indexed by target. An object is checked when it is looked up,
// with a few probes: for its URL, the folders of the URL, its site and its tags. Applying a purge costs the
// same however many objects are stored. The result equals wire::matches(), except that it may match more:
// when two names share a hash, or when a prefix ends within a query that the site changes.
//
// Readers: any thread, without locks, allocation or writing. Writers take turns. Purges are visible to all
// readers once apply() has returned. Purges may come in any order, and more than once.
class PurgeIndex {
 public:
  struct Options {
    std::size_t max_records = 200'000;
    std::uint64_t seed = 0;  // 0: a random one, so that an attacker cannot construct names that share a hash
  };
  explicit PurgeIndex(Options options);
  PurgeIndex() : PurgeIndex(Options()) {}
  PurgeIndex(const PurgeIndex&) = delete;
  PurgeIndex& operator=(const PurgeIndex&) = delete;

  // --- for the code that follows the log
  // Puts the purges in force, but does not report them as applied yet.
  void apply(std::span<const SequencedPurge> purges) EXCLUDES(writers_);
  void apply(std::uint64_t seq, const wire::Purge& purge, std::int64_t time_s) EXCLUDES(writers_);
  // Applies a purge that cannot be read: it counts as a hard purge of everything.
  void apply_unparsable_purge(std::uint64_t seq) EXCLUDES(writers_);
  // Everything up to `seq` is in force and durable. The number never decreases.
  void set_applied_seq(std::uint64_t seq) EXCLUDES(watchers_mutex_);
  // Purges up to `seq` are unknown, so older objects are revalidated before they are used.
  void mark_unknown_up_to(std::uint64_t seq) EXCLUDES(writers_);
  // While this is set, purges are missing and it is unknown which, so every stored object is revalidated
  // before it is used.
  void set_purges_missing(bool on) EXCLUDES(writers_);
  bool has_missing_purges() const { return has_missing_purges_.load(std::memory_order_acquire); }
  // Sets the rules by which sites form cache keys.
  void set_key_rules(std::shared_ptr<const CacheKeyRules> rules) EXCLUDES(writers_);
  // Removes the objects of these sites that are older than the marks, because purges may no longer find them.
  // Objects that another edge has checked against the marks remain.
  void invalidate_sites(std::span<const SitePurgeCutoff> marks) EXCLUDES(writers_);

  // --- for lookups
  std::uint64_t applied_seq() const { return applied_.load(std::memory_order_acquire); }
  PurgeCheckResult check_object(const PurgeSubject& subject, PurgeLogPosition age) const {
    if (age.fill_seq >= newest_.load(std::memory_order_acquire)) return {};
    return check_older_object(subject, age);
  }
  // Whether an object with this fill_seq is newer than every purge, so that no check is needed.
  bool is_newer_than_all_purges(std::uint64_t fill_seq) const {
    return fill_seq >= newest_.load(std::memory_order_acquire);
  }

  // A counter, from 1 on, that increases whenever earlier results may change. Code that reads it first, and
  // then finds an object alive, need not check again until it has changed.
  std::uint64_t change_count() const { return changes_.load(std::memory_order_acquire); }

  // The newest purge after `began_seq` that matches the object, or is no longer remembered; 0 if there is
  // none. For an object that is being fetched since then.
  std::uint64_t newest_match(const PurgeSubject& subject, std::uint64_t began_seq) const {
    return is_newer_than_all_purges(began_seq) ? 0 : find_newest_match(subject, began_seq);
  }

  const PurgeChallenges& challenges() const { return challenges_; }

  // Called on the writer's thread, under a lock, whenever note_applied() has increased.
  class Watcher {
   public:
    virtual void on_applied() = 0;

   protected:
    ~Watcher() = default;
  };
  void add_watcher(Watcher& watcher) EXCLUDES(watchers_mutex_);
  void remove_watcher(Watcher& watcher) EXCLUDES(watchers_mutex_);

  // Counts an object of this size that was dropped or is revalidated because of this purge.
  void record_dropped_object(std::uint64_t seq, std::uint64_t bytes);
  void record_revalidation(std::uint64_t seq) { count_hit(seq); }

  // --- for reports
  // The number of objects hit so far by each of the last kRecent purges that hit any, in no order.
  struct PurgeHitCount {
    std::uint64_t seq = 0;
    std::uint64_t objects = 0;
  };
  static constexpr std::size_t kRecent = 1024;
  std::vector<PurgeHitCount> hits() const;
  std::uint64_t dropped_bytes() const { return dropped_bytes_.load(std::memory_order_relaxed); }
  std::uint64_t dropped_objects() const { return dropped_objects_.load(std::memory_order_relaxed); }
  std::uint64_t floor() const { return floor_.load(std::memory_order_acquire); }
  std::uint64_t newest_purge() const { return newest_purge_.load(std::memory_order_acquire); }
  std::size_t record_count() const { return records_.size(); }
  std::size_t footprint_bytes() const EXCLUDES(writers_);
  std::uint64_t applied_purges() const { return applied_purges_.load(std::memory_order_relaxed); }
  // How often there were too many records, so that the floor, or that of some sites, was raised.
  std::uint64_t overflow_count() const { return overflows_.load(std::memory_order_relaxed); }

 private:
  using Seq = std::atomic<std::uint64_t>;
  // The kind of a name in the index. Each may be restricted to one site.
  enum class Kind : std::uint8_t {
    kUrl,
    kPrefix,
    kWithin,  // a folder that contains the end of a longer prefix
    kTag,
    kAnyTag,     // without a name: the newest purges of a tag
    kSite,       // without a name
    kMark,       // without a name: see forget_sites()
    kAll,        // without a name
    kSiteFloor,  // without a name: purges of the site up to this one are no longer remembered
    kCount,
  };
  static constexpr std::size_t kKinds = static_cast<std::size_t>(Kind::kCount);
  static constexpr std::uint32_t kAnySite = 0;
  // A purge's part in the table: hard, soft, and site with time, as PurgeTable::Words.
  struct PurgeStamp {
    std::uint64_t seq;
    bool hard;
    std::int64_t time_s;
  };
  class MatchAccumulator;
  // The lengths of prefixes, modulo 64.
  struct PrefixLengthSet {
    std::atomic<std::uint64_t> in_use{0};
    std::array<std::uint64_t, 64> newest = {};  // used by writers only
    void add_length(std::size_t length, std::uint64_t seq);
    void evict_up_to(std::uint64_t floor);
  };

  PurgeTable::Key key_of(Kind kind, std::uint64_t hash, std::uint32_t site) const;
  std::uint64_t newest_seq_of_kind(Kind kind) const {
    return newest_of_[static_cast<std::size_t>(kind)].load(std::memory_order_acquire);
  }
  PurgeCheckResult check_older_object(const PurgeSubject& subject, PurgeLogPosition age) const;
  std::uint64_t find_newest_match(const PurgeSubject& subject, std::uint64_t began_seq) const;
  MatchAccumulator collect_matches(const PurgeSubject& subject, PurgeLogPosition age) const;

  template <class Look>
  bool visit_candidate_hashes(PurgeTable::View records, const PurgeSubject& subject, std::uint64_t fill_seq,
                              const Look& visit) const;
  template <class Look>
  bool visit_prefix_hashes(PurgeTable::View records, std::size_t at, std::uint64_t ends, PrefixHash& hashes,
                           const Look& visit) const;
  void add(const wire::PurgeTarget& target, const PurgeStamp& mark) REQUIRES(writers_);
  void add_url_or_prefix(const wire::PurgeTarget& target, const CacheKeyRules* rules, const PurgeStamp& mark)
      REQUIRES(writers_);
  void add_prefix(std::string_view prefix, std::uint32_t site, const PurgeStamp& mark) REQUIRES(writers_);
  void put_record(Kind kind, std::uint64_t hash, std::uint32_t site, const PurgeStamp& mark)
      REQUIRES(writers_);
  void count_hit(std::uint64_t seq);
  void evict_up_to(std::uint64_t floor) REQUIRES(writers_);
  void raise_newest(std::uint64_t seq) REQUIRES(writers_);
  void enforce_record_limit() REQUIRES(writers_);
  bool trim_heaviest_sites() REQUIRES(writers_);

  const Options options_;
  const std::uint64_t seed_;
  // The newest purge of all, and of each kind. Newer objects need no lookup.
  Seq newest_{0};
  std::array<Seq, kKinds> newest_of_ = {};
  Seq floor_{0};
  Seq changes_{1};
  std::atomic<bool> has_missing_purges_{false};
  Seq applied_{0};
  PurgeTable records_;
  PrefixLengthSet
      folder_lengths_;             // of prefixes that end with "/", and of the folders that others end within
  PrefixLengthSet other_lengths_;  // of those others
  PurgeChallenges challenges_;
  Seq newest_purge_{0};
  Seq applied_purges_{0};
  Seq overflows_{0};
  Seq dropped_objects_{0};
  Seq dropped_bytes_{0};
  struct HitCount {
    Seq seq{0}, objects{0};
  };
  // By seq; a later purge takes an older one's place. Two that meet there at once may lose a count.
  const std::unique_ptr<HitCount[]> hits_ = std::make_unique<HitCount[]>(kRecent);
  // Guards the loops that wait for purges. Held while each of them is posted to.
  Mutex watchers_mutex_;
  std::vector<Watcher*> watchers_ GUARDED_BY(watchers_mutex_);
  // Guards against a second writer; lookups take no lock. Held while the purges of one read are applied;
  // now and then while a table is built anew.
  mutable Mutex writers_;
  std::shared_ptr<const CacheKeyRules> rules_ GUARDED_BY(writers_);
  std::shared_ptr<const CacheKeyRules> earlier_rules_ GUARDED_BY(writers_);
  // The value of newest_ while stored objects are trusted.
  std::uint64_t known_newest_ GUARDED_BY(writers_) = 0;
};

}  // namespace meridian::edge
