#pragma once

#include <string>

#include "control-plane/dns/local_drains.h"
#include "lib/base/result.h"

namespace meridian::name_server {

// `meridian-dns --drain` or `--undrain`.
struct DrainCommand {
  std::string region;
  std::optional<wire::Drain> drain;  // nullopt ends the drain
  // Either one names the name server. If both are empty, it has the default folder of --join.
  std::string config_file;
  std::string data_folder;
};

// Returns a message for the operator.
[[nodiscard]] Result<std::string> run_drain_command(const DrainCommand& command);

}  // namespace meridian::name_server
