#include "bench/fleet/ledger.h"

#include <algorithm>
#include <ctime>

namespace meridian::bench {

std::int64_t mono_ns() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1'000'000'000LL + now.tv_nsec;
}

Ledger::Row* Ledger::find(std::uint64_t prev) {
  const auto found = std::lower_bound(rows_.begin(), rows_.end(), prev,
                                      [](const Row& row, std::uint64_t seq) { return row.prev < seq; });
  return found != rows_.end() && found->prev == prev ? &*found : nullptr;
}

void Ledger::count(Row& row) {
  if (++row.edges < edges_) return;
  row.last_ns = mono_ns();
  ++applied_;
}

bool Ledger::take(std::string_view line, Position& position) {
  bytes_ += line.size() + 1;
  Row* const row = position.has_snapshot ? find(position.seq) : nullptr;
  if (row != nullptr && row->prev_chain == position.chain && row->line == line) {
    position.seq = row->seq;
    position.chain = row->chain;
    ++events_;
    count(*row);
    return true;
  }
  return take_new(line, position);
}

bool Ledger::take_new(std::string_view line, Position& position) {
  const auto event = wire::parse_event(line);
  if (!event) return false;
  switch (event->type) {
    case wire::ControlStreamEvent::Type::kHeartbeat:
      return event->seq == position.seq && event->chain == position.chain;
    case wire::ControlStreamEvent::Type::kSnapshot:
      position = {event->seq, event->chain, true};
      return true;
    case wire::ControlStreamEvent::Type::kDelta:
      break;
  }
  const std::uint64_t chain =
      wire::extend_log_checksum(position.chain, event->seq, event->time_ms, event->kind, event->body);
  if (!position.has_snapshot || event->prev != position.seq || event->chain != chain) return false;
  Row row{event->seq, event->prev, position.chain, chain, 0, 0, std::string(line)};
  position.seq = event->seq;
  position.chain = chain;
  ++events_;
  if (!rows_.empty() && rows_.back().prev >= row.prev) return false;
  rows_.push_back(std::move(row));
  count(rows_.back());
  return true;
}

std::int64_t Ledger::applied_ns(std::uint64_t seq) const {
  const auto found = std::lower_bound(rows_.begin(), rows_.end(), seq,
                                      [](const Row& row, std::uint64_t each) { return row.seq < each; });
  return found != rows_.end() && found->seq == seq ? found->last_ns : 0;
}

void Ledger::for_each_applied(const std::function<void(std::uint64_t, std::int64_t)>& look) const {
  for (const Row& row : rows_) {
    if (row.last_ns != 0) look(row.seq, row.last_ns);
  }
}

}  // namespace meridian::bench
