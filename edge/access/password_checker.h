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

  struct CheckRequest {
    std::string name;  // as for VerifiedMemory
    std::string hash;
    std::string password;
    bool is_user = false;      // false: the password is hashed, and wrong in any case
    std::uint64_t client = 0;  // the same for all of its addresses
  };
  using Done = std::function<void(bool is_right)>;
  enum class SubmitResult : std::uint8_t {
    kAlreadyVerified,  // as another worker was told before
    kPending,          // `done` is called on the loop
    kFull,
  };
  SubmitResult submit_check(CheckRequest request, const config::AccessConfig& limits, EventLoop& loop,
                            Done done) EXCLUDES(mutex_);

 private:
  struct Waiter {
    EventLoop* loop;
    Done done;
  };
  struct Job {
    CheckRequest request;
    std::vector<Waiter> waiters = {};
    bool is_begun = false;
  };
  static constexpr std::size_t kMaxWaiters = 4096;  // of one job
  static constexpr std::uint64_t kCacheBytes = 4 * config::kMiB;

  void run() EXCLUDES(mutex_);
  // nullptr: the checker ends.
  Job* await_job() EXCLUDES(mutex_);

  // Guards the jobs and their results. Held to add, take and end a job; hashing runs outside.
  Mutex mutex_;
  CondVar changed_;
  std::list<Job> jobs_ GUARDED_BY(mutex_);
  CredentialCache verified_ GUARDED_BY(mutex_);
  unsigned max_running_ GUARDED_BY(mutex_) = 1;
  bool is_ending_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
