#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <thread>
#include <vector>

#include "config/edge_config.h"
#include "edge/access/verified_memory.h"
#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Hashes passwords for all workers, on threads that begin with the first one. Requests with the same
// credentials share one check. Any thread; destroy it before the loops that it answers.
class PasswordChecker {
 public:
  PasswordChecker() = default;
  ~PasswordChecker();
  PasswordChecker(const PasswordChecker&) = delete;
  PasswordChecker& operator=(const PasswordChecker&) = delete;

  struct Question {
    std::string name;  // as for VerifiedMemory
    std::string hash;
    std::string password;
    bool is_user = false;      // false: the password is hashed, and wrong in any case
    std::uint64_t client = 0;  // the same for all of its addresses
  };
  using Done = std::function<void(bool is_right)>;
  enum class Answer : std::uint8_t {
    kRight,  // as another worker was told before
    kLater,  // `done` is called on the loop
    kFull,
  };
  Answer ask(Question question, const config::AccessConfig& limits, EventLoop& loop, Done done)
      EXCLUDES(mutex_);

 private:
  struct Waiter {
    EventLoop* loop;
    Done done;
  };
  struct Job {
    Question question;
    std::vector<Waiter> waiters = {};
    bool is_begun = false;
  };
  static constexpr std::size_t kMostWaiters = 4096;  // of one job
  static constexpr std::uint64_t kRememberBytes = 4 * config::kMiB;

  void run() EXCLUDES(mutex_);
  // nullptr: the checker ends.
  Job* await_job() EXCLUDES(mutex_);

  // Guards the jobs and their results. Held to add, take and end a job; hashing runs outside.
  Mutex mutex_;
  CondVar changed_;
  std::list<Job> jobs_ GUARDED_BY(mutex_);
  VerifiedMemory right_ GUARDED_BY(mutex_);
  unsigned most_running_ GUARDED_BY(mutex_) = 1;
  bool is_ending_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
