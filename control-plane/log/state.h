#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "control-plane/log/certificate_log.h"
#include "control-plane/log/config_history.h"
#include "control-plane/log/entry.h"
#include "control-plane/log/key_memory.h"
#include "control-plane/log/membership.h"
#include "control-plane/log/shared_list.h"
#include "control-plane/log/steering_log.h"
#include "control-plane/log/tokens.h"
#include "control-plane/log/verdicts.h"
#include "lib/base/result.h"
#include "lib/wire/purge_retention.h"

namespace meridian::control {

// Why an entry does not fit the state.
enum class ApplyError : std::uint8_t {
  kDuplicate,       // the entry is in the state already; nothing changes, and nothing is wrong
  kGap,             // entries before it are missing
  kOldEpoch,        // the entry's writer was no longer the leader
  kUnknownKind,     // a later version of the program wrote it
  kInvalidPayload,  // the payload is malformed, or contradicts the state
};
std::string_view name_of(ApplyError reason);

// The state of the cluster after all entries up to `seq`. A pure fold: every node that has read the same
// entries has the same state. A value whose copies share the large parts. One copy is made for each batch of
// entries, and then published as shared_ptr<const State> for any thread to read.
//
// The state's limits are constants and not parameters: two nodes that forget differently would disagree.
class ClusterState {
 public:
  // How many purges are kept for edges that have not applied them, and their size. wire::PurgeRetention
  // decides which are discarded. An edge that has missed a purge up to purge_floor() has to revalidate
  // everything that it stored before.
  static constexpr std::size_t kMaxPurges = 50'000;
  static constexpr std::size_t kMaxPurgeBytes = 16 * 1024 * 1024;

  std::uint64_t seq() const { return seq_; }
  std::uint64_t epoch() const { return epoch_; }
  // The node that took the lease of this epoch. The lease may have ended since.
  const std::string& leader() const { return leader_; }

  const std::map<std::string, ApiToken, std::less<>>& tokens() const { return *tokens_; }
  // Returns nullptr if there is no such token, or it was revoked.
  const ApiToken* token(std::string_view id) const;
  bool has_admin() const { return admin_token_count() > 0; }
  // Whether this is the only admin token, which cannot be revoked.
  bool is_last_admin(std::string_view id) const;
  // Names are unique among tokens, because the log identifies the author of a change by name.
  bool has_token_named(std::string_view name) const;
  // Whether there is room for one more token, within kMostTokens and kMostTokenBytes.
  bool can_add_token(const ApiToken& token) const;

  // The last entry that is for edges, and the checksum over all such entries (wire::next_chain).
  std::uint64_t edge_seq() const { return edge_seq_; }
  std::uint64_t chain_checksum() const { return chain_checksum_; }
  const CowList<wire::PurgeRetention::Item>& purges() const { return purges_; }
  // When this log began, or went on after it had lost entries, in microseconds since the Unix epoch by the
  // writer's clock. Edges add the era to seqs, so that everything that they stored before it is older than
  // any later purge.
  std::uint64_t era() const { return era_; }
  // Every purge with a larger seq is in purges(), or is covered by a summary there.
  std::uint64_t purge_floor() const { return retention_.discarded_through_seq(); }
  // Returns nullptr if the entry is not a purge, or is no longer kept.
  const wire::RetainedPurge* find_purge(std::uint64_t seq) const;

  // The configuration of the fleet, its versions and its roll-out.
  const ConfigHistory& config() const { return *config_; }
  // The edges, the authorities that sign for them, and the purges that edges had to widen.
  const Membership& members() const { return members_; }

  // The verdicts in force: which regions are ill, dead, or lost to some places.
  const RegionVerdicts& verdicts() const { return verdicts_; }
  // The leader's map of whom each region serves, and the regions that drain.
  const SteeringState& steering() const { return steering_; }
  // The ACME account, and the certificates of the hosts.
  const CertificateState& certificates() const { return certificates_; }

  const IdempotencyKeyCache& idempotency_keys() const { return idempotency_keys_; }

  // Applies the next entry. When a reason is returned, the state is unchanged. kDuplicate is no failure.
  [[nodiscard]] std::optional<ApplyError> apply(const LogEntry& entry);
  // The payload of an entry of kind "era", which begins the era after `was`. The reason for it: an edge has
  // followed the era `seen`, perhaps a later one, up to entry `seq`, which this log does not have. Only the
  // first such entry after the same era counts.
  static std::string new_era_payload(std::uint64_t was, std::uint64_t seen, std::uint64_t seq);
  // The digest by which a command of this kind and payload is recognised.
  static std::uint64_t command_digest(std::string_view kind, std::string_view payload);
  // Whether edges receive entries of this kind.
  static bool is_sent_to_edges(std::string_view kind);

  // The whole state, for the store's base.
  std::string to_text() const;
  [[nodiscard]] static Result<ClusterState> parse(std::string_view text);
  // For an answer of the API: without the digests of tokens, and with only the lengths of long lists. A
  // `caller` that is limited to sites sees no token but its own.
  std::string summary_json(const ApiToken& caller = {}) const;
  // For an edge:
  // {"purges":{"era":E,"floor":F,"kept":[{"seq":N,"time_ms":T,"purge":{...}},...]},"config":{...},
  // "edges":[...],"authority":{...},"verdicts":[...],"map":{...},"drains":[...]}; config as wire::FleetConfig
  // writes it, once there is one, verdicts once a region was lost, and the last two as SteeringLog writes
  // them. If some purges are summarized, "purges" also has "older", with a floor and a list of its own.
  std::string snapshot_for_edges() const;

  ClusterState();

 private:
  using Tokens = std::map<std::string, ApiToken, std::less<>>;
  std::size_t admin_token_count() const;
  // One function for each kind of entry. False: the payload is malformed or contradicts the state.
  struct EntryKind;
  static const EntryKind* find_entry_kind(std::string_view name);
  bool apply_purge(const LogEntry& entry);
  bool apply_token(const LogEntry& entry);
  bool apply_token_revoked(const LogEntry& entry);
  bool apply_leader(const LogEntry& entry);
  bool apply_era(const LogEntry& entry);
  bool apply_config(const LogEntry& entry);
  bool apply_member(const LogEntry& entry);
  bool apply_verdict(const LogEntry& entry) { return verdicts_.apply(entry); }
  bool apply_map(const LogEntry& entry) { return steering_.apply_map(entry); }
  bool apply_drain(const LogEntry& entry) { return steering_.apply_drain(entry); }
  bool apply_load(const LogEntry& entry) { return steering_.apply_load(entry); }
  bool apply_certificate(const LogEntry& entry) { return certificates_.apply(entry); }

  std::uint64_t seq_ = 0;
  std::uint64_t epoch_ = 0;
  std::uint64_t edge_seq_ = 0;
  std::uint64_t chain_checksum_ = 0;
  wire::PurgeRetention retention_{kMaxPurges, kMaxPurgeBytes};
  std::size_t token_bytes_ = 0;
  std::string leader_;
  std::shared_ptr<const Tokens> tokens_;
  CowList<wire::PurgeRetention::Item> purges_;
  std::shared_ptr<const ConfigHistory> config_;
  Membership members_;
  RegionVerdicts verdicts_;
  SteeringState steering_;
  CertificateState certificates_;
  IdempotencyKeyCache idempotency_keys_;
  std::uint64_t era_ = 0;
};

}  // namespace meridian::control
