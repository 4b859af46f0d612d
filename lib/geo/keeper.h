#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/geo/database.h"
#include "lib/geo/layer.h"
#include "lib/geo/locator.h"
#include "lib/net/blocking_thread.h"
#include "lib/net/event_loop.h"
#include "lib/net/file_watch.h"

namespace meridian::geo {

// Keeps a Locator for a program that is running: reads the database files, and reads each again when it has
// changed. A file that cannot be used changes nothing: the previous data stay in use. On one loop.
class DatabaseReloader {
 public:
  struct Sources {
    std::vector<NetworkLocation> configured_networks;  // before all files
    std::vector<std::string> files;                    // each fills the gaps of the earlier ones
    std::uint64_t max_bytes = 0;                       // of one file
  };
  struct WatchedFile {
    std::string path;
    Database database;               // without a layer: nothing has been read yet
    std::string load_error;          // why the file, as it is now, is not in use; "": it is
    std::uint64_t failed_loads = 0;  // how often it could not be used
    FileStamp seen = {};             // at the last look
    FileStamp tried = {};            // when it was last read
    bool is_age_logged = false;
  };
  // Gets each new Locator.
  using LocatorCallback = std::function<void(std::shared_ptr<const Locator>)>;
  // Prints a message for operators.
  using Say = std::function<void(const std::string&)>;

  DatabaseReloader(EventLoop& loop, LocatorCallback on_locator, Say say);
  DatabaseReloader(const DatabaseReloader&) = delete;
  DatabaseReloader& operator=(const DatabaseReloader&) = delete;

  // At the start: returns when all files have been read.
  void load_initial(const Sources& sources);
  // Changes the sources later. Configured networks apply at once, and changed files as soon as they have been
  // read.
  void update_sources(const Sources& sources);
  // Reads the files that have changed or could not be used, without waiting for the next periodic check.
  void check_files();
  const std::vector<WatchedFile>& files() const { return files_; }
  // Returns the fields of the files in use, or nullopt while a file awaits its first reading.
  std::optional<DataCoverage> coverage() const;

 private:
  void store_sources(const Sources& sources);
  void poll_files();
  void start_reload(const WatchedFile& file);
  void apply_load_result(WatchedFile& file, Result<Database> read);
  void warn_if_old(WatchedFile& file);
  void publish_locator();

  EventLoop& loop_;
  const LocatorCallback on_locator_;
  const Say say_;
  std::shared_ptr<const LocationTable> configured_layer_;
  std::vector<WatchedFile> files_;
  std::uint64_t max_bytes_ = 0;
  Timer poll_timer_;
  std::unique_ptr<BlockingThread> thread_;  // from the first file that has changed on
};

}  // namespace meridian::geo
