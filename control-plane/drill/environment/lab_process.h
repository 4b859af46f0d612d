#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "control-plane/drill/environment/child_process.h"
#include "control-plane/drill/plan.h"
#include "lib/base/result.h"

namespace meridian::drill {

// Appends the options that describe a lab, which meridian-lab and `meridian drill` share.
std::vector<std::string> append_lab_arguments(std::vector<std::string> words, const LabOptions& options);

// Validates the GeoIP files up front; otherwise the lab would wait minutes for a name server that cannot load
// them.
[[nodiscard]] Result<void> check_geo_files(const LabOptions& options);

// Runs meridian-lab as a child process with a temporary folder, for one drill. The lab removes the folder and
// exits when its standard input closes, which happens when this object is destroyed or this program is
// killed.
class LabProcess {
 public:
  // Starts the lab and blocks until all its regions respond. An error includes the lab's own message.
  [[nodiscard]] static Result<std::unique_ptr<LabProcess>> start(const LabOptions& options);
  ~LabProcess();
  LabProcess(const LabProcess&) = delete;
  LabProcess& operator=(const LabProcess&) = delete;

  const std::string& folder() const { return folder_; }
  // Returns the lab's standard error so far: warnings, and reports of programs that exited unexpectedly.
  std::string stderr_text() const { return errors_.text(); }

 private:
  LabProcess() = default;
  Result<void> wait_until_ready() const;

  std::string folder_;
  int input_ = -1;   // pipe to the lab's standard input
  int output_ = -1;  // pipe from the lab's standard output, which is nearly silent after startup
  const ChildOutputCapture errors_;
  pid_t pid_ = -1;
};

}  // namespace meridian::drill
