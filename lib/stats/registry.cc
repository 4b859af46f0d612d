#include "lib/stats/registry.h"

#include <list>
#include <utility>
#include <vector>

#include "lib/base/check.h"
#include "lib/base/logger.h"
#include "lib/base/mutex.h"
#include "lib/stats/process.h"
#include "lib/stats/table.h"

namespace meridian::stats {
namespace {

std::string_view name_of(Program program) {
  switch (program) {
    case Program::kOrigin:
      return "meridian-origin";
    case Program::kControl:
      return "meridian-control";
    case Program::kDns:
      return "meridian-dns";
    default:
      return "meridian-edge";
  }
}

std::shared_ptr<LabelNames> fixed_names() {
  auto names = std::make_shared<LabelNames>();
  for (std::size_t i = 0; i < names->size(); ++i) {
    const LabelSetDefinition& row = label_set_definition(static_cast<LabelSet>(i));
    (*names)[i].assign(row.values.begin(), row.values.end());
  }
  return names;
}

class RegistryImpl final : public MetricsRegistry {
 public:
  RegistryImpl(Program program, std::string version)
      : program_(program), version_(std::move(version)), names_(fixed_names()) {}

  ThreadCounters& add_thread_counters() override {
    MutexLock lock(mutex_);
    return *thread_counters_.emplace_back(std::make_unique<ThreadCounters>());
  }

  void register_labels(LabelSet set, std::span<const std::string_view> values) override {
    MutexLock lock(mutex_);
    const LabelSetDefinition& row = label_set_definition(set);
    CHECK(row.values.empty() && values.size() <= row.max_values);
    auto names = std::make_shared<LabelNames>(*names_);
    (*names)[static_cast<std::size_t>(set)].assign(values.begin(), values.end());
    names_ = std::move(names);
  }

  std::unique_ptr<SourceHandle> add_scrape_callback(std::function<void(MetricSink&)> read) override {
    MutexLock lock(mutex_);
    sources_.push_back(std::move(read));
    return std::make_unique<SourceImpl>(*this, std::prev(sources_.end()));
  }

  MetricsSnapshot run_source_callbacks() override {
    MetricsSnapshot reading{program_, CollectedMetricValues(program_)};
    MutexLock lock(mutex_);
    for (const auto& source : sources_) source(reading.sourced);
    return reading;
  }

  void read_thread_counters(MetricsSnapshot& to) override {
    to.cells.assign(ThreadCounters::kCells, 0);
    {
      MutexLock lock(mutex_);
      to.names = names_;
      // A gauge that is negative on one thread wraps around, but unsigned addition still gives the correct
      // total.
      for (const auto& counters : thread_counters_) {
        counters->exemplars().merge_into(to.exemplars);
        for (std::size_t i = 0; i < ThreadCounters::kCells; ++i) to.cells[i] += counters->read_cell(i);
      }
    }
    report_process_metrics(to.sourced);
    to.sourced.report_value(SourcedMetric::kBuildInfo, 1, {name_of(program_), version_});
    to.sourced.report_value(SourcedMetric::kBugs, static_cast<double>(bug_count()), {});
    to.sourced.report_value(SourcedMetric::kMessagesDropped, static_cast<double>(dropped_log_message_count()),
                            {});
    to.sourced.sort_and_merge();
  }

 private:
  using Sources = std::list<std::function<void(MetricSink&)>>;

  class SourceImpl final : public SourceHandle {
   public:
    SourceImpl(RegistryImpl& registry, Sources::iterator at) : registry_(registry), at_(at) {}
    ~SourceImpl() override {
      MutexLock lock(registry_.mutex_);
      registry_.sources_.erase(at_);
    }
    SourceImpl(const SourceImpl&) = delete;
    SourceImpl& operator=(const SourceImpl&) = delete;

   private:
    RegistryImpl& registry_;
    Sources::iterator at_;
  };

  const Program program_;
  const std::string version_;
  // Guards the per-thread counters, scrape callbacks and label names. Held while the callbacks run and while
  // counters are summed. Lock order: this mutex first, then any mutex that a callback or Exemplars takes.
  Mutex mutex_;
  std::vector<std::unique_ptr<ThreadCounters>> thread_counters_ GUARDED_BY(mutex_);
  Sources sources_ GUARDED_BY(mutex_);
  std::shared_ptr<const LabelNames> names_ GUARDED_BY(mutex_);
};

}  // namespace

std::string MetricsRegistry::scrape_as_text(TextFormat format) {
  MetricsSnapshot reading = run_source_callbacks();
  read_thread_counters(reading);
  return to_text(reading, format);
}

std::unique_ptr<MetricsRegistry> MetricsRegistry::create(Program program, std::string version) {
  return std::make_unique<RegistryImpl>(program, std::move(version));
}

}  // namespace meridian::stats
