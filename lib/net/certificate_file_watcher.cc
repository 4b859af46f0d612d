#include "lib/net/certificate_file_watcher.h"

#include "lib/net/certificate_index.h"

namespace meridian {

CertificateFileWatcher::CertificateFileWatcher(EventLoop& loop, std::function<Paths()> current_paths,
                                               std::function<void()> on_change)
    : loop_(loop),
      current_paths_(std::move(current_paths)),
      on_change_(std::move(on_change)),
      reported_(take_snapshot(current_paths_())),
      last_polled_(reported_),
      timer_(loop, [this] { poll(); }) {
  schedule_poll();
}

CertificateFileWatcher::Snapshot CertificateFileWatcher::take_snapshot(const Paths& paths) {
  Snapshot snapshot;
  const auto add = [&snapshot](const std::string& path) {
    if (!path.empty()) snapshot.emplace_back(path, FileStatSnapshot::from_path(path));
  };
  for (const std::string& path : paths.files) add(path);
  for (const std::string& folder : paths.folders) {
    // An unreadable folder counts as empty. The reload that follows reports the error.
    const auto found = list_certificate_files(folder);
    if (!found) continue;
    for (const CertificateFiles& each : *found) {
      add(each.certificate);
      add(each.key);
    }
  }
  return snapshot;
}

// The interval grows with the number of files, which keeps the cost below 1 % of a core.
void CertificateFileWatcher::schedule_poll() {
  constexpr std::int64_t kMinIntervalMs = 2000;
  timer_.arm(kMinIntervalMs + static_cast<std::int64_t>(last_polled_.size()));
}

void CertificateFileWatcher::poll() {
  Paths paths = current_paths_();
  if (paths.files.empty() && paths.folders.empty()) return schedule_poll();
  if (thread_ == nullptr) thread_ = std::make_unique<BlockingThread>(loop_);
  thread_->submit_job([paths = std::move(paths)] { return take_snapshot(paths); },
                      [this](Snapshot now) { compare(std::move(now)); });
}

void CertificateFileWatcher::compare(Snapshot now) {
  const bool has_changed = now == last_polled_ && now != reported_;
  last_polled_ = std::move(now);
  schedule_poll();
  if (!has_changed) return;
  reported_ = last_polled_;
  on_change_();
}

}  // namespace meridian
