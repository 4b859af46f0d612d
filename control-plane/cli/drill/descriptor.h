#pragma once

#include <unistd.h>

namespace meridian::drill {

// Closes a descriptor in its destructor. As a member, declare it before the descriptor's watch.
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
