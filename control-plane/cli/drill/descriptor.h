#pragma once

#include <unistd.h>

namespace meridian::drill {

// Owns a file descriptor and closes it on destruction. As a member, declare it before the watch on that
// descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor() { ::close(fd_); }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return fd_; }

 private:
  const int fd_;
};

}  // namespace meridian::drill
