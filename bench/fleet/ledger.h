#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "lib/wire/event.h"

namespace meridian::bench {

std::int64_t mono_ns();

// The events that the edges of one run have applied and verified. Each edge counts for itself that an
// event follows what it has, and what the chain is then; the parse and the hash of a line whose bytes another
// edge has had already, behind the same event, are not done again, so that a thousand edges fit on one
// processor beside the control plane. On the edges' thread.
class Ledger {
 public:
  explicit Ledger(std::size_t edges) : edges_(edges) {}

  // Where an edge is.
  struct Position {
    std::uint64_t seq = 0;
    std::uint64_t chain = 0;
    bool has_snapshot = false;
  };
  // Takes a line: moves the edge on; false when the line does not follow, or is no event.
  bool take(std::string_view line, Position& position);

  // When the last edge had applied an event; 0 while one has not.
  std::int64_t applied_ns(std::uint64_t seq) const;
  // How many all edges have applied; which, and when.
  std::size_t applied() const { return applied_; }
  void for_each_applied(const std::function<void(std::uint64_t seq, std::int64_t at_ns)>& look) const;
  std::uint64_t events() const { return events_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Row {
    std::uint64_t seq = 0;
    std::uint64_t prev = 0;
    std::uint64_t prev_chain = 0;
    std::uint64_t chain = 0;
    std::size_t edges = 0;
    std::int64_t last_ns = 0;
    std::string line;
  };
  Row* find(std::uint64_t prev);
  bool take_new(std::string_view line, Position& position);
  void count(Row& row);

  const std::size_t edges_;
  std::deque<Row> rows_;  // by seq
  std::size_t applied_ = 0;
  std::uint64_t events_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace meridian::bench
