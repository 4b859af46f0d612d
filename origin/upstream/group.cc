#include <utility>

#include "origin/upstream/connect_prober.h"
#include "origin/upstream/running_fetch.h"
#include "origin/upstream/worker_group_state.h"

namespace meridian::upstream {
namespace {

// A worker's handle to an upstream group. Running fetches share ownership of its WorkerGroupState.
class WorkerGroup final : public UpstreamGroup {
 public:
  WorkerGroup(EventLoop& loop, Resolver& resolver, std::shared_ptr<SharedGroup> shared)
      : core_(std::make_shared<WorkerGroupState>(loop, resolver, std::move(shared))) {}
  ~WorkerGroup() override { core_->close(); }
  WorkerGroup(const WorkerGroup&) = delete;
  WorkerGroup& operator=(const WorkerGroup&) = delete;

  std::unique_ptr<Fetch> start_fetch(const Request& request, FetchHandler& handler) override {
    return std::make_unique<RunningFetch>(core_, request, handler);
  }
  const UpstreamGroupOptions& options() const override { return core_->options(); }
  void probe_connectivity() override {
    if (!prober_) prober_ = std::make_unique<ConnectProber>(*core_);
    prober_->start();
  }
  void set_phase_histograms(std::shared_ptr<PhaseHistograms> cells) override {
    core_->set_phase_histograms(std::move(cells));
  }

 private:
  const std::shared_ptr<WorkerGroupState> core_;
  std::unique_ptr<ConnectProber> prober_;  // created on first use
};

}  // namespace

std::unique_ptr<UpstreamGroup> UpstreamGroup::create(EventLoop& loop, Resolver& resolver,
                                                     std::shared_ptr<SharedGroup> shared) {
  return std::make_unique<WorkerGroup>(loop, resolver, std::move(shared));
}

}  // namespace meridian::upstream
