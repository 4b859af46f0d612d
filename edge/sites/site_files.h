#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/client_authority.h"

namespace meridian::edge {

// The files and folders that the sites of one table have read from disk, each once. When a rule applies for
// the first time, a request waits for the site that it makes, and that needs no disk any more. Any thread.
class SiteFileCache {
 public:
  using Pages = std::map<int, std::string>;  // by status; for a whole class by its first digit

  // A hash of what the files hold. Files that are not set or cannot be read count as empty: the code that
  // uses them reports the error.
  std::uint64_t content_hash(std::initializer_list<std::string_view> names) EXCLUDES(mutex_);
  // NNN.html and Nxx.html in the folder. A file that cannot be read is an error: the operator meant it.
  [[nodiscard]] Result<Pages> error_pages(const std::string& folder) EXCLUDES(mutex_);
  // Returns nullptr if `ca_file` is not set.
  [[nodiscard]] Result<std::shared_ptr<const ClientCaStore>> load_client_ca(const std::string& ca_file,
                                                                            const std::string& crl_file)
      EXCLUDES(mutex_);

 private:
  // Guards the contents read so far. Held for a lookup; and while a file is read, before requests come.
  Mutex mutex_;
  std::map<std::string, std::uint64_t, std::less<>> hashes_ GUARDED_BY(mutex_);
  std::map<std::string, Pages, std::less<>> pages_ GUARDED_BY(mutex_);
  std::map<std::pair<std::string, std::string>, std::shared_ptr<const ClientCaStore>> authorities_
      GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
