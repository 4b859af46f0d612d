#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/hop.h"
#include "lib/wire/json.h"

// Verifies that edges serve nothing older than a purge: requests URLs from each edge as its clients do. The
// fill_seq of an answer (docs/purge.md) says whether it was fetched before or after the purge, without any
// clock.
namespace meridian::cli {

struct PurgeToVerify {
  std::uint64_t seq = 0;
  bool is_soft = false;
  std::string verifier;  // the secret that belongs to the purge's challenge
  std::vector<std::string> urls;
};

enum class PurgeCheckOutcome : std::uint8_t {
  kRefetched,    // fetched after the purge
  kStale,        // older, but stale by a soft purge: served while the edge revalidates it
  kNotPurged,    // older, and served as if there had been no purge
  kUnproven,     // the answer does not say how old it is
  kUnreachable,  // no answer
};
std::string_view name_of(PurgeCheckOutcome served);
// Whether an answer proves that the purge is in force.
constexpr bool confirms_purge(PurgeCheckOutcome served) {
  return served == PurgeCheckOutcome::kRefetched || served == PurgeCheckOutcome::kStale;
}

// The answer of one edge for one URL.
struct PurgeCheck {
  std::string edge, region, url;
  std::string address = {};  // "" when the edge has none for the URL's scheme
  PurgeCheckOutcome served = PurgeCheckOutcome::kUnreachable;
  int status = 0;
  std::uint64_t fill_seq = 0;
  std::string why = {};  // why the answer is no proof
};

// Judges what an answer proves. `fill`: the edge's statement about its age; nothing: there is none.
PurgeCheckOutcome classify_response(const PurgeToVerify& purge,
                                    const std::optional<wire::PeerResponseHeader>& fill);

// Asks those of `edges` (members of GET /v1/edges) that have joined, several at once, on a loop of its own.
[[nodiscard]] Result<std::vector<PurgeCheck>> verify_purge_on_edges(const PurgeToVerify& purge,
                                                                    const std::vector<wire::Json>& edges);

// The answers as text: a line for each, and a summary.
std::string format_purge_checks(const std::vector<PurgeCheck>& checks);
void write(const std::vector<PurgeCheck>& checks, wire::JsonWriter& to);

}  // namespace meridian::cli
