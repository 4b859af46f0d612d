#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "control-plane/cli/drill/child_process.h"
#include "control-plane/cli/drill/plan.h"
#include "lib/base/result.h"

namespace meridian::drill {

// Reads the GeoIP files. A lab would wait minutes for a name server that cannot use them.
[[nodiscard]] Result<void> check_geo_files(const LabOptions& options);

// A lab that runs for one drill: meridian-lab as a child process, with a temporary folder. The lab ends with
// the object, and also if this program is killed, because it then loses its standard input.
class LabProcess {
 public:
  // Blocks until every region of the world answers. An error includes the lab's own message.
  [[nodiscard]] static Result<std::unique_ptr<LabProcess>> start(const LabOptions& options);
  ~LabProcess();
  LabProcess(const LabProcess&) = delete;
  LabProcess& operator=(const LabProcess&) = delete;

  const std::string& folder() const { return folder_; }
  // The lab's standard error so far: warnings, and programs that have exited by themselves.
  std::string stderr_text() const { return errors_.text(); }

 private:
  LabProcess() = default;
  Result<void> wait_until_ready() const;

  std::string folder_;
  int input_ = -1;   // the lab's standard input
  int output_ = -1;  // and output; it says little once it is ready
  const CapturedOutput errors_;
  pid_t pid_ = -1;
};

}  // namespace meridian::drill
