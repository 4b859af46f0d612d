#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "deploy/lab/configurations.h"
#include "deploy/lab/network.h"
#include "deploy/lab/programs.h"

namespace meridian::lab {

// The running programs of a world: starts and kills them, and notices when one ends by itself. One thread.
class Services {
 public:
  // All of them must outlive the object.
  Services(const Layout& layout, const Folders& folders, const std::vector<Network>& networks,
           Programs& programs)
      : layout_(layout), folders_(folders), networks_(networks), programs_(programs) {}

  // Writes the configuration and starts the program.
  [[nodiscard]] Result<void> start(const Service& service);
  [[nodiscard]] Result<void> start_all(Job job);
  // Starts the services of a network that do not run.
  [[nodiscard]] Result<void> start_missing(std::size_t place);
  void kill_all(std::size_t place);
  void kill(const Service& service);

  // Asks again and again until `is_there` is true. Fails when a program has ended meanwhile, or after half a
  // minute.
  [[nodiscard]] Result<void> await(const Service& service, const std::function<bool()>& is_there);
  // Runs commands of `meridian` beside a service, all at once. Returns what each prints.
  [[nodiscard]] Result<std::vector<std::string>> meridian(const Service& beside,
                                                          std::vector<std::vector<std::string>> commands);

  // A message about programs that have ended by themselves since the last call, with the end of their
  // logs; "" if there are none.
  std::string take_deaths();
  // Writes DIR/world.json.
  [[nodiscard]] Result<void> publish() const;

  const Network& network_of(const Service& service) const { return networks_[service.place]; }

 private:
  std::string log_end(const std::string& log) const;

  const Layout& layout_;
  const Folders& folders_;
  const std::vector<Network>& networks_;
  Programs& programs_;
  std::map<std::string, pid_t> pids_;  // of those that run, by name
};

}  // namespace meridian::lab
