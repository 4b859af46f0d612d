#pragma once

#include <memory>
#include <set>
#include <string>

#include "config/schema/edge_config.h"
#include "edge/problems/detected_problem.h"
#include "lib/net/loop/blocking_thread.h"

namespace meridian::edge {

// Finds each `root` that the edge cannot serve, and a data folder without space. Belongs to one event loop; a
// separate thread opens the folders.
class FolderProblemDetector {
 public:
  explicit FolderProblemDetector(EventLoop& loop) : loop_(loop) {}

  void set_config(const config::EdgeConfig& config);
  // Appends the result of the last check, and starts the next one.
  void detect(DetectedProblems& to);

 private:
  EventLoop& loop_;
  std::shared_ptr<const std::set<std::string>> roots_;
  std::string data_folder_;
  DetectedProblems found_;
  bool is_checking_ = false;
  std::unique_ptr<BlockingThread> thread_;  // nullptr until there is a folder
};

}  // namespace meridian::edge
