#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/choices.h"
#include "config/edge_config.h"
#include "config/kinds.h"
#include "lib/base/result.h"

// The configuration of meridian-origin, as plain values made from tables like an edge's: see
// config/edge_config.h.
namespace meridian::config {

#include "config/table_members.def"

struct HeaderRuleConfig {
#include "config/params/header_rule.def"
};
struct FaultConfig {
#include "config/params/fault.def"
};
// The body of PUT /faults.
struct FaultListConfig {
#include "config/params/fault_list.def"
};
struct OriginServerConfig {
#include "config/params/origin_server.def"
};

#include "config/table_end.def"

// Reads and checks a file; errors as load_edge() gives them.
[[nodiscard]] Result<OriginServerConfig> load_origin_server_config(const std::string& path);
[[nodiscard]] Result<OriginServerConfig> parse_origin_server_config(std::string_view text,
                                                                    const std::string& name);
// A list of faults as `{"faults": [...]}`, JSON or YAML; `name` is what errors call it.
[[nodiscard]] Result<FaultListConfig> parse_fault_list(std::string_view text, const std::string& name);

}  // namespace meridian::config
