#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "control-plane/drill/environment/owned_descriptor.h"
#include "lib/base/result.h"

namespace meridian::drill {

// Starts a program with these descriptors as its standard streams; -1 inherits the stream. The child gets a
// session of its own, so that Ctrl-C reaches only this program, and so that the scheduler gives it the same
// share as each program of a lab.
[[nodiscard]] Result<pid_t> spawn_process(std::vector<std::string> command, int input, int output,
                                          int errors);

// An in-memory file that collects the output of a child process.
class ChildOutputCapture {
 public:
  ChildOutputCapture();
  int fd() const { return file_.get(); }
  // Returns the output so far, without the trailing newline.
  std::string text() const;

 private:
  const OwnedDescriptor file_;
};

}  // namespace meridian::drill
