#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/access/credential_cache.h"
#include "lib/base/mutex.h"
#include "lib/base/thread_pool.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Verifies passwords for all workers on lazily started threads. Concurrent requests with the same credentials
// share one check. Thread-safe; destroy it before the event loops that it posts results to.
class PasswordChecker {
 public:
  PasswordChecker() = default;
  PasswordChecker(const PasswordChecker&) = delete;
  PasswordChecker& operator=(const PasswordChecker&) = delete;

  struct CheckRequest {
    std::string name;  // the credentials' key in CredentialCache
    std::string hash;
    std::string password;
    // True if the user exists; an unknown user's password is hashed too, so that timing reveals nothing.
    bool user_exists = false;
    std::uint64_t client = 0;  // client identifier, the same for all addresses of a client
    std::uint32_t site = 0;
  };
  using Done = std::function<void(bool is_right)>;
  enum class SubmitResult : std::uint8_t {
    kAlreadyVerified,  // the same credentials were already verified for an earlier request
    kPending,          // `done` will be called on the caller's event loop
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
  };
  static constexpr std::size_t kMaxWaiters = 4096;  // maximum waiters per job
  static constexpr std::uint64_t kCacheBytes = 4 * config::kMiB;

  void run_job(Job& job) EXCLUDES(mutex_);

  // Guards the jobs and their results. Held to add and finish a job, but not while hashing.
  Mutex mutex_;
  std::list<Job> jobs_ GUARDED_BY(mutex_);
  CredentialCache verified_ GUARDED_BY(mutex_);
  ThreadPool pool_{"passwords", {}};
};

}  // namespace meridian::edge
