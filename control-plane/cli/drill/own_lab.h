#pragma once

#include <sys/types.h>

#include <memory>
#include <string>

#include "lib/base/result.h"

namespace meridian::drill {

// A lab that runs for one drill: meridian-lab as a child process, with a temporary folder. The lab ends with
// the object, and also if this program is killed, because it then loses its standard input.
class OwnLab {
 public:
  // Blocks until every region of the world answers. `world`: the file that describes it.
  [[nodiscard]] static Result<std::unique_ptr<OwnLab>> start(const std::string& world);
  ~OwnLab();
  OwnLab(const OwnLab&) = delete;
  OwnLab& operator=(const OwnLab&) = delete;

  const std::string& folder() const { return folder_; }

 private:
  OwnLab() = default;
  Result<void> wait_until_ready() const;

  std::string folder_;
  int input_ = -1;   // the lab's standard input
  int output_ = -1;  // and output; it says little once it is ready
  pid_t pid_ = -1;
};

}  // namespace meridian::drill
