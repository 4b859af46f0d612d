#pragma once

#include <map>
#include <string>
#include <vector>

#include "deploy/lab/configurations.h"
#include "deploy/lab/router.h"
#include "deploy/lab/services.h"

namespace meridian::lab {

// A world that runs, and the faults that its regions have. Used by one thread.
class World {
 public:
  // Everything must outlive the object.
  World(const Layout& layout, Router& router, Services& services)
      : layout_(layout), router_(router), services_(services) {}

  // Runs `fault KIND REGION`, `heal REGION`, or a command of the router. `client` identifies the caller; the
  // region is healed when end_client() names the same one.
  [[nodiscard]] Result<std::string> command(std::string_view line, int client);
  void end_client(int client);

 private:
  enum class Kind : std::uint8_t { kKill, kPartition, kBrownout };
  struct Fault {
    Kind kind;
    int client;
  };
  [[nodiscard]] Result<std::string> fault(std::string_view line, int client);
  [[nodiscard]] Result<void> begin(Kind kind, std::size_t region);
  [[nodiscard]] Result<void> heal(std::size_t region);
  [[nodiscard]] Result<void> start_errors(std::size_t region);
  Ways ways_of(std::size_t region) const;
  // As an index; the number of regions if there is none of that name.
  std::size_t region_named(std::string_view name) const;

  const Layout& layout_;
  Router& router_;
  Services& services_;
  std::map<std::size_t, Fault> faults_;  // by region
};

}  // namespace meridian::lab
