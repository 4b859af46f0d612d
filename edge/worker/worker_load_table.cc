#include "edge/worker/worker_load_table.h"

#include <algorithm>

namespace meridian::edge {

std::size_t WorkerLoadTable::choose(std::size_t local,
                                    const std::function<bool(std::size_t)>& is_eligible) const {
  // A young connection counts as half a worker. All of them together count as at most half of all workers, so
  // that many light connections do not hide the measurement.
  constexpr double kYoungLoad = 0.5;
  constexpr double kSimilarLoad = 0.1;
  const auto workers = static_cast<double>(rows_.size());
  double young = 0;
  for (const Row& row : rows_) young += row.young[0] + row.young[1];
  const double guess = kYoungLoad * workers / std::max(young, workers);
  const auto load = [&](std::size_t i) {
    return rows_[i].utilization + guess * (rows_[i].young[0] + rows_[i].young[1]);
  };

  std::size_t best = local;
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    if (load(i) < load(best) && is_eligible(i)) best = i;
  }
  const double similar = load(best) + std::min(kSimilarLoad, guess / 2);
  if (load(local) <= similar) best = local;
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    if (load(i) <= similar && rows_[i].open < rows_[best].open && is_eligible(i)) best = i;
  }
  return best;
}

WorkerLoadTable::Connection WorkerLoadTable::add(std::size_t worker) {
  ++rows_[worker].open;
  ++rows_[worker].young[0];
  return {worker, period_};
}

void WorkerLoadTable::remove(const Connection& connection) {
  Row& row = rows_[connection.worker];
  const std::uint64_t age = period_ - connection.period;
  // A measured connection takes its share of the load with it, because its client may reconnect at once.
  if (age > 0) row.utilization -= row.utilization / (row.open - row.young[0]);
  if (age < row.young.size()) --row.young[age];
  --row.open;
}

void WorkerLoadTable::end_period(std::span<const double> utilization) {
  ++period_;
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    rows_[i].utilization = utilization[i];
    rows_[i].young = {0, rows_[i].young[0]};
  }
}

}  // namespace meridian::edge
