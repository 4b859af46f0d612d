#include "edge/purge/purge_index.h"

#include <algorithm>
#include <bit>
#include <random>
#include <unordered_map>
#include <utility>
#include <vector>

#include "edge/purge/folders.h"
#include "edge/purge/purge_hash.h"

namespace meridian::edge {
namespace {

using wire::PurgeMode;
using wire::PurgeScope;

std::uint64_t random_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32U | device();
}

bool raise(std::atomic<std::uint64_t>& to, std::uint64_t seq) {
  if (to.load(std::memory_order_relaxed) >= seq) return false;
  to.store(seq, std::memory_order_release);
  return true;
}

// Placeholder hash for records that have no URL or tag to hash, such as a purge of everything.
constexpr std::uint64_t kNameless = 0x9E3779B97F4A7C15ULL;

// Returns the hash of the kWithin record for a directory. Purging the prefix "/img/logo" adds that record for
// "/img/", which tells lookups to try prefixes longer than "/img/" too.
std::uint64_t directory_marker_hash(std::uint64_t folder_hash) { return ~folder_hash; }

std::uint64_t newest_in(const PurgeTable::RecordValue& words) {
  return std::max(words.hard_seq, words.soft_seq);
}

// Packs the third word of a record: the site that the record is restricted to, and the time of its soft
// purge.
std::uint64_t pack_site_and_time(std::uint32_t site, std::int64_t time_s) {
  return std::uint64_t{site} << 32U |
         static_cast<std::uint64_t>(std::clamp<std::int64_t>(time_s, 0, UINT32_MAX));
}
std::uint32_t record_site(const PurgeTable::RecordValue& words) {
  return static_cast<std::uint32_t>(words.site_and_time >> 32U);
}
std::int64_t record_time_s(const PurgeTable::RecordValue& words) {
  return static_cast<std::uint32_t>(words.site_and_time);
}

}  // namespace

// Combines the purges that match one object into a single result.
class PurgeIndex::MatchAccumulator {
 public:
  explicit MatchAccumulator(PurgeLogPosition age) : age_(age) {}
  bool is_newer_than_object(std::uint64_t newest) const { return newest > age_.fill_seq; }
  void add_mark(const PurgeTable::RecordValue& words) { mark_ = std::max(mark_, words.hard_seq); }
  void add_site_floor(const PurgeTable::RecordValue& words) {
    site_floor_ = std::max(site_floor_, words.hard_seq);
  }
  void add_record(const PurgeTable::RecordValue& words) {
    hard_ = std::max(hard_, words.hard_seq);
    if (!is_newer_than_object(words.soft_seq)) return;
    const std::int64_t since_s = record_time_s(words);
    since_s_ = soft_ == 0 ? since_s : std::min(since_s_, since_s);
    soft_ = std::max(soft_, words.soft_seq);
  }
  std::uint64_t newest() const { return std::max({hard_, soft_, mark_, site_floor_}); }
  PurgeCheckResult to_result(std::uint64_t floor) const {
    if (is_newer_than_object(hard_)) return {PurgeStatus::kHardPurged, 0, hard_};
    const std::uint64_t checked_seq = std::max(age_.fill_seq, age_.peer_checked_seq);
    if (checked_seq < mark_) return {PurgeStatus::kHardPurged, 0, mark_};
    if (checked_seq < floor) return {PurgeStatus::kUnknown, 0, floor};
    if (checked_seq < site_floor_) return {PurgeStatus::kUnknown, 0, site_floor_};
    if (soft_ > 0) return {PurgeStatus::kSoftPurged, since_s_, soft_};
    return {};
  }

 private:
  PurgeLogPosition age_;
  std::uint64_t hard_ = 0;
  std::uint64_t mark_ = 0;
  std::uint64_t site_floor_ = 0;
  std::uint64_t soft_ = 0;  // newest matching soft purge that is newer than the object
  std::int64_t since_s_ = 0;
};

// Calls `visit` with the kind and hash of each target (site, URL, tag, prefix) by which a newer purge could
// match the object. Stops and returns true as soon as `visit` returns true.
template <class Look>
bool PurgeIndex::visit_candidate_hashes(PurgeTable::View records, const PurgeableObjectInfo& subject,
                                        std::uint64_t fill_seq, const Look& visit) const {
  const auto is_for = [&](Kind kind) { return newest_seq_for_record_kind(kind) > fill_seq; };
  if (is_for(Kind::kAll) && visit(Kind::kAll, kNameless)) return true;
  if (is_for(Kind::kSiteCutoff) && visit(Kind::kSiteCutoff, subject.site)) return true;
  if (is_for(Kind::kSiteFloor) && visit(Kind::kSiteFloor, subject.site)) return true;
  if (visit(Kind::kSite, subject.site) || visit(Kind::kUrl, subject.key_hash)) return true;
  const TagHashes tags = subject.tags;
  if (!tags.empty() && is_for(Kind::kTag)) {
    for (std::size_t i = 0, count = tags.size(); i < count; ++i) {
      if (visit(Kind::kTag, tags[i])) return true;
    }
    if (tags.is_incomplete() && visit(Kind::kAnyTag, kNameless)) return true;
  }
  const bool has_prefixes = is_for(Kind::kPrefix);
  for (std::string_view rest = subject.aliases; !rest.empty();) {
    const std::string_view alias = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(alias.size() + 1, rest.size()));
    if (visit(Kind::kUrl, hash_bytes(alias)) || (has_prefixes && visit_prefixes_of(records, alias, visit)))
      return true;
  }
  return has_prefixes && visit_prefixes_of(records, subject.key, visit);
}

template <class Look>
bool PurgeIndex::visit_prefixes_of(PurgeTable::View records, std::string_view url, const Look& visit) const {
  const std::uint64_t in_use = folder_lengths_.in_use.load(std::memory_order_acquire);
  PrefixHasher hashes(url, seed_);
  for (std::size_t at = 0; at < url.size(); at += kSlashBlock) {
    const std::uint64_t ends = slash_position_bitmask(url, at) & in_use;
    if (ends != 0 && visit_prefix_hashes(records, at, ends, hashes, visit)) return true;
  }
  return false;
}

// Calls `visit` with the hash of each directory prefix of the key, such as "/img/". If a directory has a
// kWithin record, also visits the key's longer prefixes, such as "/img/logo". `ends` is a bit mask of the "/"
// positions in the key, relative to offset `at`.
template <class Look>
bool PurgeIndex::visit_prefix_hashes(PurgeTable::View records, std::size_t at, std::uint64_t ends,
                                     PrefixHasher& hashes, const Look& visit) const {
  for (; ends != 0; ends &= ends - 1) {
    std::size_t length = at + static_cast<std::size_t>(std::countr_zero(ends)) + 1;
    const std::uint64_t folder = hashes.hash_of_prefix(length);
    if (visit(Kind::kPrefix, folder)) return true;
    if (!records.may_contain(directory_marker_hash(folder))) continue;
    const std::uint64_t in_use = other_lengths_.in_use.load(std::memory_order_acquire);
    PrefixHasher longer = hashes;
    while ((length = next_prefix_length_in_set(in_use, length)) <= hashes.text().size()) {
      if (visit(Kind::kPrefix, longer.hash_of_prefix(length))) return true;
    }
  }
  return false;
}

PurgeIndex::PurgeIndex(Options options)
    : options_(options), seed_(options.seed == 0 ? random_seed() : options.seed) {}

// Returns the table key of a record. Ignores the lowest bit of `hash`: in a tag hash, that bit only tells
// whether the tag came from Surrogate-Key or Cache-Tag.
PurgeTable::Key PurgeIndex::make_record_key(Kind kind, std::uint64_t hash, std::uint32_t site) const {
  hash |= 1U;
  const std::uint64_t what = std::uint64_t{site} << 8U | static_cast<std::uint64_t>(kind);
  const std::uint64_t spread =
      multiply_mix(hash ^ seed_, multiply_mix(what + 0x9E3779B97F4A7C15ULL, seed_ | 1U) | 1U);
  return spread << 32U | (hash & 0xFFFFFFFFU);
}

// Checks the Bloom filter first, because usually no purge matches the object.
PurgeCheckResult PurgeIndex::check_against_newer_purges(const PurgeableObjectInfo& subject,
                                                        PurgeLogPosition age) const {
  const bool may_concern = records_.with_consistent_view([&](PurgeTable::View records) {
    return visit_candidate_hashes(records, subject, age.fill_seq,
                                  [records](Kind, std::uint64_t hash) { return records.may_contain(hash); });
  });
  const MatchAccumulator matches =
      may_concern ? collect_matching_purges(subject, age) : MatchAccumulator(age);
  return matches.to_result(has_missing_purges() ? UINT64_MAX : newest_evicted_purge_seq());
}

PurgeIndex::MatchAccumulator PurgeIndex::collect_matching_purges(const PurgeableObjectInfo& subject,
                                                                 PurgeLogPosition age) const {
  return records_.with_consistent_view([&](PurgeTable::View records) {
    MatchAccumulator matches(age);
    visit_candidate_hashes(records, subject, age.fill_seq, [&](Kind kind, std::uint64_t hash) {
      for (const std::uint32_t site : {kAnySite, subject.site}) {
        PurgeTable::RecordValue words;
        if (!records.find(make_record_key(kind, hash, site), words)) continue;
        if (kind == Kind::kSiteCutoff) {
          matches.add_mark(words);
        } else if (kind == Kind::kSiteFloor) {
          matches.add_site_floor(words);
        } else {
          matches.add_record(words);
        }
      }
      return false;
    });
    return matches;
  });
}

std::uint64_t PurgeIndex::find_newest_matching_purge(const PurgeableObjectInfo& subject,
                                                     std::uint64_t began_seq) const {
  const MatchAccumulator matches = collect_matching_purges(subject, {began_seq, began_seq});
  std::uint64_t newest = std::max(matches.newest(), newest_evicted_purge_seq());
  if (subject.has_unknown_aliases)
    newest =
        std::max({newest, newest_seq_for_record_kind(Kind::kUrl), newest_seq_for_record_kind(Kind::kPrefix)});
  return newest > began_seq ? newest : 0;
}

void PurgeIndex::increment_purge_hit_count(std::uint64_t seq) {
  HitCount& hits = hits_[seq % kRecent];
  std::uint64_t held = hits.seq.load(std::memory_order_relaxed);
  if (held > seq) return;
  if (held < seq && hits.seq.compare_exchange_strong(held, seq, std::memory_order_relaxed))
    hits.objects.store(0, std::memory_order_relaxed);
  hits.objects.fetch_add(1, std::memory_order_relaxed);
}

void PurgeIndex::record_dropped_object(std::uint64_t seq, std::uint64_t bytes) {
  dropped_objects_.fetch_add(1, std::memory_order_relaxed);
  dropped_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  increment_purge_hit_count(seq);
}

std::vector<PurgeIndex::PurgeHitCount> PurgeIndex::recent_purge_hit_counts() const {
  std::vector<PurgeHitCount> all;
  for (std::size_t i = 0; i < kRecent; ++i) {
    const PurgeHitCount each{hits_[i].seq.load(std::memory_order_relaxed),
                             hits_[i].objects.load(std::memory_order_relaxed)};
    if (each.objects > 0) all.push_back(each);
  }
  return all;
}

void PurgeIndex::apply(std::span<const SequencedPurge> purges) {
  MutexLock lock(writers_);
  for (const SequencedPurge& each : purges) {
    challenges_.add(each.purge.challenge);
    // Skip a purge at or below `floor_`, the newest evicted purge. Objects fetched before `floor_` are
    // revalidated anyway.
    if (each.seq <= floor_.load(std::memory_order_relaxed)) continue;
    const PurgeStamp mark{each.seq, each.purge.mode == PurgeMode::kHard, each.time_s};
    for (const wire::PurgeTarget& target : each.purge.targets) {
      if (each.is_summary) {
        upsert_purge_record(Kind::kSiteFloor, site_id_from_name(target.value), kAnySite,
                            PurgeStamp{each.seq, true, 0});
      } else {
        add_purge_target(target, mark);
      }
    }
    advance_newest_purge_seq(each.seq);
    raise(newest_purge_seq_, each.seq);
    applied_purges_.fetch_add(1, std::memory_order_relaxed);
    enforce_record_limit();
  }
  changes_.fetch_add(1, std::memory_order_release);
}

void PurgeIndex::apply(std::uint64_t seq, const wire::Purge& purge, std::int64_t time_s) {
  const SequencedPurge one{seq, purge, time_s};
  apply(std::span(&one, 1));
}

void PurgeIndex::apply_unparsable_purge(std::uint64_t seq) {
  apply(seq, wire::Purge{PurgeMode::kHard, {{PurgeScope::kAll, "", ""}}}, 0);
}

void PurgeIndex::add_purge_target(const wire::PurgeTarget& target, const PurgeStamp& mark) {
  const std::uint32_t site = target.site.empty() ? kAnySite : site_id_from_name(target.site);
  switch (target.scope) {
    case PurgeScope::kAll:
      return upsert_purge_record(Kind::kAll, kNameless, kAnySite, mark);
    case PurgeScope::kSite:
      return upsert_purge_record(Kind::kSite, site_id_from_name(target.value), kAnySite, mark);
    case PurgeScope::kTag:
      upsert_purge_record(Kind::kAnyTag, kNameless, site, mark);
      return upsert_purge_record(Kind::kTag, tag_hash(target.value), site, mark);
    case PurgeScope::kUrl:
    case PurgeScope::kPrefix:
      break;
  }
  add_url_or_prefix(target, rules_.get(), mark);
  // Requests that began before the last reload still use cache keys made by the previous rules.
  if (earlier_rules_) add_url_or_prefix(target, earlier_rules_.get(), mark);
}

void PurgeIndex::add_url_or_prefix(const wire::PurgeTarget& target, const CacheKeyRules* rules,
                                   const PurgeStamp& mark) {
  const std::uint32_t site = target.site.empty() ? kAnySite : site_id_from_name(target.site);
  const std::string own = rules != nullptr ? rules->canonical_host_url(target.value) : std::string();
  const std::string_view url = own.empty() ? target.value : own;
  std::string key;
  const bool renamed = rules != nullptr && rules->try_rewrite_query(url, key);
  if (target.scope == PurgeScope::kUrl)
    return upsert_purge_record(Kind::kUrl, hash_bytes(renamed ? std::string_view(key) : url), site, mark);
  if (!renamed) return add_prefix(url, site, mark);
  // The purged prefix ends inside the query. The site sorts or drops query parameters in its cache keys, so
  // the prefix cannot be matched against them. Purge the path with any query instead.
  const std::size_t query = url.find('?');
  upsert_purge_record(Kind::kUrl, hash_bytes(url.substr(0, query)), site, mark);
  add_prefix(url.substr(0, query + 1), site, mark);
}

// Stores the records before it adds to the prefix length sets. A concurrent reader that sees a new length
// then also finds its records.
void PurgeIndex::add_prefix(std::string_view prefix, std::uint32_t site, const PurgeStamp& mark) {
  PrefixHasher hashes(prefix, seed_);
  const std::size_t folder = prefix.rfind('/') + 1;
  const std::uint64_t folder_hash = hashes.hash_of_prefix(folder);
  upsert_purge_record(Kind::kPrefix, hashes.hash_of_prefix(prefix.size()), site, mark);
  if (folder < prefix.size()) {
    other_lengths_.add_length(prefix.size(), mark.seq);
    upsert_purge_record(Kind::kWithin, directory_marker_hash(folder_hash), site, mark);
  }
  folder_lengths_.add_length(folder, mark.seq);
}

void PurgeIndex::PrefixLengthSet::add_length(std::size_t length, std::uint64_t seq) {
  std::uint64_t& held = newest[length % 64];
  held = std::max(held, seq);
  in_use.store(in_use.load(std::memory_order_relaxed) | bitmask_for_prefix_length(length),
               std::memory_order_release);
}

void PurgeIndex::PrefixLengthSet::evict_up_to(std::uint64_t floor) {
  std::uint64_t left = 0;
  for (std::size_t length = 0; length < newest.size(); ++length)
    left |= newest[length] > floor ? bitmask_for_prefix_length(length) : 0;
  in_use.store(left, std::memory_order_release);
}

void PurgeIndex::upsert_purge_record(Kind kind, std::uint64_t hash, std::uint32_t site,
                                     const PurgeStamp& mark) {
  records_.upsert_record(make_record_key(kind, hash, site), [&](PurgeTable::RecordValue& words) {
    // After a hash collision, purges of two sites share one record. Assign that record to neither site
    // (kAnySite), so that evicting one site's records cannot lose the other site's purge.
    const std::uint32_t owner = newest_in(words) == 0 || record_site(words) == site ? site : kAnySite;
    std::int64_t time_s = record_time_s(words);
    if (mark.hard) {
      words.hard_seq = std::max(words.hard_seq, mark.seq);
    } else if (mark.seq > words.soft_seq) {
      words.soft_seq = mark.seq;
      time_s = mark.time_s;
    }
    words.site_and_time = pack_site_and_time(owner, time_s);
  });
  raise(newest_of_[static_cast<std::size_t>(kind)], mark.seq);
}

void PurgeIndex::set_applied_seq(std::uint64_t seq) {
  std::uint64_t was = applied_.load(std::memory_order_relaxed);
  while (was < seq && !applied_.compare_exchange_weak(was, seq, std::memory_order_acq_rel)) {
  }
  if (was >= seq) return;
  MutexLock lock(watchers_mutex_);
  for (Watcher* const watcher : watchers_) watcher->on_purges_applied();
}

void PurgeIndex::add_watcher(Watcher& watcher) {
  MutexLock lock(watchers_mutex_);
  watchers_.push_back(&watcher);
}

void PurgeIndex::remove_watcher(Watcher& watcher) {
  MutexLock lock(watchers_mutex_);
  std::erase(watchers_, &watcher);
}

void PurgeIndex::mark_purges_unknown_up_to(std::uint64_t seq) {
  MutexLock lock(writers_);
  evict_purges_up_to_seq(seq);
  changes_.fetch_add(1, std::memory_order_release);
}

void PurgeIndex::advance_newest_purge_seq(std::uint64_t seq) {
  known_newest_ = std::max(known_newest_, seq);
  raise(newest_, seq);
}

void PurgeIndex::set_has_missing_purges(bool on) {
  MutexLock lock(writers_);
  has_missing_purges_.store(on, std::memory_order_release);
  newest_.store(on ? UINT64_MAX : known_newest_, std::memory_order_release);
  changes_.fetch_add(1, std::memory_order_release);
}

// Evicts the purges up to sequence number `floor`. Sets `floor_` first, which makes concurrent readers
// revalidate older objects, so that they cannot miss an evicted purge.
void PurgeIndex::evict_purges_up_to_seq(std::uint64_t floor) {
  if (!raise(floor_, floor)) return;
  advance_newest_purge_seq(floor);
  records_.retain_if([&](const PurgeTable::RecordValue& words) { return newest_in(words) > floor; });
  folder_lengths_.evict_up_to(floor);
  other_lengths_.evict_up_to(floor);
}

// Evicts about half of all site-specific records: the oldest records of the sites that have the most. Only
// those sites' older objects must then be revalidated, so one site's flood of purges does not affect other
// sites. Returns false, and changes nothing, if that would free too few records.
bool PurgeIndex::evict_from_largest_sites() {
  std::unordered_map<std::uint32_t, std::vector<std::uint64_t>> seqs_by_site;
  records_.for_each([&](const PurgeTable::RecordValue& words) {
    if (record_site(words) != kAnySite) seqs_by_site[record_site(words)].push_back(newest_in(words));
  });
  // Find the per-site limit that keeps half of all these records. It is the median of the records' indexes
  // within their sites.
  std::vector<std::size_t> ranks;
  for (const auto& [site, seqs] : seqs_by_site) {
    for (std::size_t rank = 0; rank < seqs.size(); ++rank) ranks.push_back(rank);
  }
  if (ranks.empty()) return false;
  const auto median = ranks.begin() + static_cast<std::ptrdiff_t>(ranks.size() / 2);
  std::nth_element(ranks.begin(), median, ranks.end());
  const std::size_t share = *median;

  std::unordered_map<std::uint32_t, std::uint64_t> floors;
  std::size_t freed = 0;
  for (auto& [site, seqs] : seqs_by_site) {
    if (seqs.size() <= share) continue;
    const auto newest_dropped = seqs.begin() + static_cast<std::ptrdiff_t>(share);
    std::nth_element(seqs.begin(), newest_dropped, seqs.end(), std::greater<>());
    floors[site] = *newest_dropped;
    freed += seqs.size() - share - 1;  // minus one for the kSiteFloor record that is added for the site below
  }
  if (freed <= options_.max_records / 16) return false;
  // Before evicting, store each site's newest evicted sequence number in a kSiteFloor record. Concurrent
  // readers then revalidate older objects, and cannot miss an evicted purge.
  for (const auto& [site, seq] : floors)
    upsert_purge_record(Kind::kSiteFloor, site, kAnySite, PurgeStamp{seq, true, 0});
  records_.retain_if([&](const PurgeTable::RecordValue& words) {
    const auto site_floor = floors.find(record_site(words));
    return site_floor == floors.end() || newest_in(words) > site_floor->second;
  });
  return true;
}

// Above `max_records`, evicts old records of the sites that have the most. If that is not enough, evicts the
// older half of all records.
void PurgeIndex::enforce_record_limit() {
  if (record_count() <= options_.max_records) return;
  overflows_.fetch_add(1, std::memory_order_relaxed);
  while (evict_from_largest_sites()) {
    if (record_count() <= options_.max_records) return;
  }
  std::vector<std::uint64_t> seqs;
  seqs.reserve(record_count());
  records_.for_each([&](const PurgeTable::RecordValue& words) { seqs.push_back(newest_in(words)); });
  const auto middle = seqs.begin() + static_cast<std::ptrdiff_t>(seqs.size() / 2);
  std::nth_element(seqs.begin(), middle, seqs.end());
  evict_purges_up_to_seq(*middle);
}

void PurgeIndex::set_key_rules(std::shared_ptr<const CacheKeyRules> rules) {
  MutexLock lock(writers_);
  earlier_rules_ = std::exchange(rules_, std::move(rules));
}

void PurgeIndex::invalidate_sites(std::span<const SitePurgeCutoff> marks) {
  MutexLock lock(writers_);
  for (const SitePurgeCutoff& mark : marks) {
    if (mark.seq > floor_.load(std::memory_order_relaxed))
      upsert_purge_record(Kind::kSiteCutoff, mark.site, kAnySite, PurgeStamp{mark.seq, true, 0});
  }
  changes_.fetch_add(1, std::memory_order_release);
}

std::size_t PurgeIndex::footprint_bytes() const {
  MutexLock lock(writers_);
  return sizeof(*this) + records_.footprint_bytes();
}

}  // namespace meridian::edge
