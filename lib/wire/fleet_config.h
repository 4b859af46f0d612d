#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/rollout_plan.h"

// The configuration that a fleet shares, in the form that the log stores and edges receive. Pure functions.
// Three kinds of entries:
//
//   config-part  a piece of a document that is too long for one entry; changes nothing by itself
//   config       a new version: the last piece of the document, and its roll-out plan; or a rollback.
//                Not allowed while another version is being rolled out, unless that roll-out is halted
//                and no rollback is possible
//   rollout      progress of the roll-out: a stage was reached, or it was halted, resumed or finished
//
// The control plane and every edge apply these entries with the same code (FleetConfig).
namespace meridian::wire {

inline constexpr std::size_t kMaxDocumentBytes = 3 * 1024 * 1024;
inline constexpr std::size_t kMaxPieceBytes = 96 * 1024;  // as JSON: it has to fit into an entry
inline constexpr std::size_t kMaxMessageBytes = 1024;
inline constexpr std::size_t kDigestBytes = 64;  // of a document: SHA-256, in hex

struct ConfigPart {
  std::string digest;  // SHA-256 of the whole document, in hex
  std::uint64_t part = 0;
  std::string text;
  bool operator==(const ConfigPart&) const = default;
};

struct ConfigEntry {
  std::uint64_t version = 0;  // one more than the last one's
  std::string digest;
  std::uint64_t parts = 0;  // that have gone before
  std::string text;         // the rest of the document
  std::string message;      // the operator's message; of a rollback the reason
  // Not 0: this entry is a rollback, and the document is that of an older version. A rollback takes effect on
  // all edges at once and ends a running roll-out.
  std::uint64_t restores = 0;
  RolloutPlan plan;  // of a rollback: one stage with all edges
  // The share of errors before the roll-out began, if known. The error budget is compared with it.
  std::optional<std::uint64_t> baseline_ppm;
  bool operator==(const ConfigEntry&) const = default;
};

enum class RolloutStep : std::uint8_t { kStage, kHalt, kResume, kFinish };
std::string_view name_of(RolloutStep step);

struct RolloutEntry {
  std::uint64_t version = 0;
  RolloutStep step = RolloutStep::kStage;
  std::uint64_t stage = 0;                    // of kStage
  std::string why;                            // of kHalt
  std::optional<std::uint64_t> baseline_ppm;  // of kStage: of the edges that join now
  bool operator==(const RolloutEntry&) const = default;
};

// Messages and reasons that are too long are shortened, so that the result can always be parsed.
std::string serialize(const ConfigPart& part);
std::string serialize(const ConfigEntry& entry);
std::string serialize(const RolloutEntry& entry);
[[nodiscard]] Result<ConfigPart> parse_config_part(const Json& json);
[[nodiscard]] Result<ConfigEntry> parse_config_entry(const Json& json);
[[nodiscard]] Result<RolloutEntry> parse_rollout_entry(const Json& json);

// The pieces of a text, each of which fits into an entry; at least one. Cut between characters.
std::vector<std::string> split_into_entry_chunks(std::string_view text);

struct FleetConfigVersion {
  std::uint64_t version = 0;
  std::string digest;
  std::shared_ptr<const std::string> text;
};

// A version that is being rolled out.
struct Rollout {
  FleetConfigVersion document;
  RolloutPlan plan;
  std::uint64_t stage = 0;  // the last stage that has begun
  bool is_halted = false;
  std::string why;  // why the roll-out was halted; empty unless it was
  std::optional<std::uint64_t> baseline_ppm;
};

// The result of all entries: a document that every edge may run, and perhaps a newer one that some edges
// already run. A value; copies share the texts.
class FleetConfig {
 public:
  // Incomplete documents that are kept. When there are more, the oldest is dropped.
  static constexpr std::size_t kMaxPending = 2;

  // Whether any entry has been applied.
  bool has_entries() const { return version_ > 0 || !pending_.empty(); }
  // The number of the last version, whether or not it was rolled out; 0: none.
  std::uint64_t version() const { return version_; }
  // Nullptr if there is none yet.
  const FleetConfigVersion* stable() const { return stable_ ? &*stable_ : nullptr; }
  const Rollout* rollout() const { return rollout_ ? &*rollout_ : nullptr; }
  // The document that an edge has to run; nullptr if there is none yet.
  const FleetConfigVersion* version_for_edge(std::string_view region, std::span<const Label> labels) const;

  static bool handles_entry_kind(std::string_view kind);
  // Applies one more entry. Returns false, and changes nothing, if the entry does not fit: a version that is
  // not the next one, missing pieces, or a stage out of order.
  [[nodiscard]] bool apply(std::string_view kind, const Json& payload);
  [[nodiscard]] bool apply(const ConfigPart& part);
  [[nodiscard]] bool apply(const ConfigEntry& entry);
  [[nodiscard]] bool apply(const RolloutEntry& entry);

  // {"version": N, "stable": {...}, "rollout": {...}, "pending": [...]}; missing parts are left out.
  void write(JsonWriter& to) const;
  [[nodiscard]] static Result<FleetConfig> parse(const Json& json);

 private:
  struct PartialConfig {
    std::string digest;
    std::uint64_t pieces = 0;
    std::string text;
  };
  std::optional<FleetConfigVersion> assemble_chunks(const ConfigEntry& entry) const;

  std::uint64_t version_ = 0;
  std::optional<FleetConfigVersion> stable_;
  std::optional<Rollout> rollout_;
  std::vector<std::shared_ptr<const PartialConfig>> pending_;  // oldest first
};

}  // namespace meridian::wire
