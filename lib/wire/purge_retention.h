#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/wire/purge.h"

namespace meridian::wire {

// A purge that is retained for edges that have not applied it.
struct RetainedPurge {
  std::uint64_t seq = 0;
  std::int64_t time_ms = 0;  // time of the log entry; a soft purge makes objects stale from then on
  std::string payload;       // a Purge as JSON
  std::vector<std::string> sites = {};  // the sites that the purge is restricted to; see purge_target_sites()
  bool operator==(const RetainedPurge&) const = default;
};

// Returns the sites that a purge is restricted to, sorted. Empty if a target can match objects of any site.
std::vector<std::string> purge_target_sites(const Purge& purge);

// Returns true if a retained purge is a summary. A summary replaces several discarded purges, and forces
// revalidation of all older cached objects of the affected sites.
//
// A summary is stored as a hard purge of those whole sites, with a reserved value in `time_ms`. Older
// releases do not know that value and purge the sites completely, which is safe.
bool is_purge_summary(std::int64_t time_ms, std::string_view payload);

// Limits the list of retained purges by count and total size. Deterministic, so all nodes get the same
// result.
//
// By default the oldest purge is discarded. That affects every site on an edge that has missed the purge.
//
// To keep a few busy sites from causing this, site-specific purges are compacted first once they fill a
// quarter of the list. The sites that use the most space lose their oldest purges. Each such site gets one
// summary entry instead, which forces revalidation of the whole site.
class PurgeRetentionPolicy {
 public:
  using Item = std::shared_ptr<const RetainedPurge>;

  PurgeRetentionPolicy(std::size_t max_purges, std::size_t max_bytes)
      : max_purges_(max_purges), max_bytes_(max_bytes) {}

  // Appends `purge` to `list`, then drops old purges until the list is within `max_purges` and `max_bytes`.
  // `List` is a container of Item with the interface of std::deque. No other code may modify `list`, because
  // this object tracks its size in bytes.
  template <class List>
  void append(List& list, RetainedPurge purge) {
    append_without_trimming(list, std::make_shared<const RetainedPurge>(std::move(purge)));
    if (!is_over_limit(list.size())) return;
    if (site_weight_ >= max_bytes_ / 4) compact_purges_of_largest_sites(list);
    while (is_over_limit(list.size())) discard_oldest(list);
  }

  // Returns the sequence number of the newest purge that was dropped from the front of the list, or 0 if none
  // was. Purges that were replaced by a summary (see is_purge_summary()) do not count.
  std::uint64_t discarded_through_seq() const { return discarded_through_seq_; }
  void set_discarded_through_seq(std::uint64_t floor) { discarded_through_seq_ = floor; }
  // Returns the sequence number of the newest purge that was discarded or replaced by a summary. The list
  // holds all later purges unchanged.
  std::uint64_t last_dropped_or_merged_seq() const {
    return std::max(discarded_through_seq_, newest_summary_);
  }

 private:
  bool is_over_limit(std::size_t count) const { return count > max_purges_ || bytes_ > max_bytes_; }
  // Returns the size that a purge counts as when comparing how much of the list each site uses. This is the
  // payload size, but at least max_bytes_ / max_purges_, because even a tiny purge takes one of the
  // max_purges_ slots.
  std::size_t purge_quota_bytes(const RetainedPurge& purge) const {
    return std::max(purge.payload.size(), max_bytes_ / max_purges_);
  }
  // Returns a copy of `items` in which old site-specific purges are replaced by one summary per site (see
  // is_purge_summary()). Replaces purges until their purge_quota_bytes() add up to max_bytes_ / 8.
  std::vector<Item> summarize_old_purges(const std::vector<Item>& items) const;

  template <class List>
  void append_without_trimming(List& list, Item item) {
    bytes_ += item->payload.size();
    if (!item->sites.empty()) site_weight_ += purge_quota_bytes(*item);
    if (is_purge_summary(item->time_ms, item->payload)) newest_summary_ = item->seq;
    list.push_back(std::move(item));
  }
  template <class List>
  void discard_oldest(List& list) {
    const RetainedPurge& oldest = *list.front();
    discarded_through_seq_ = oldest.seq;
    bytes_ -= oldest.payload.size();
    if (!oldest.sites.empty()) site_weight_ -= purge_quota_bytes(oldest);
    list.pop_front();
  }
  template <class List>
  void compact_purges_of_largest_sites(List& list) {
    std::vector<Item> items;
    items.reserve(list.size());
    for (std::size_t i = 0; i < list.size(); ++i) items.push_back(list[i]);
    const std::size_t target_weight = site_weight_ - max_bytes_ / 16;
    list = List();
    bytes_ = site_weight_ = 0;
    for (Item& item : summarize_old_purges(items)) append_without_trimming(list, std::move(item));
    // Summaries free little space if every site has only a few purges. In that case also discard the oldest
    // purges, or the next append would have to summarize again.
    while (site_weight_ > target_weight) discard_oldest(list);
  }

  std::size_t max_purges_;
  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::size_t site_weight_ =
      0;  // sum of purge_quota_bytes() over the purges that apply only to specific sites
  std::uint64_t discarded_through_seq_ = 0;
  std::uint64_t newest_summary_ = 0;
};

}  // namespace meridian::wire
