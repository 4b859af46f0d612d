#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/edge_record.h"
#include "control-plane/log/shared_list.h"
#include "control-plane/log/shared_value.h"
#include "lib/base/result.h"
#include "lib/wire/json.h"
#include "lib/wire/json_fields.h"

namespace meridian::control {

// One certificate authority of the cluster. The authority's key is encrypted with the cluster key, which is
// not in the log.
struct CaRecord {
  std::uint64_t number = 0;
  std::string certificate;               // PEM, signed by itself
  std::string cross_signed_certificate;  // PEM, the same signed by the one before; "" for the first
  std::string encrypted_key;             // base64
  // When the last certificate that this authority may have signed for an edge expires; 0 while it signs.
  std::int64_t until_ms = 0;
  bool operator==(const CaRecord&) const = default;
};

// A purge that an edge could not read, and that it therefore applied to more than the purge names.
struct DeadLetterPurge {
  std::uint64_t entry = 0;   // of the log, that says so
  std::int64_t time_ms = 0;  // of that entry
  std::uint64_t purge = 0;   // seq of the purge
  std::string edge, to, why;
  bool operator==(const DeadLetterPurge&) const = default;
};

// The members of the cluster: its edges, the authorities that sign for them, and the purges that edges had to
// widen. Part of State, and like it a pure fold; a value whose copies share the large parts. Kinds of
// entries:
//
//   edge-added      {"edge": {...}, "token": {"digest", "expires_ms"}}            not for edges
//   edge-token      {"name", "was", "digest", "expires_ms"}                       not for edges
//   edge            {"was", ...the whole record} or {"name", "was", "removed": true}
//                   with "join": true    the edge has joined, which uses up its token
//                   with "revoked": true its token is revoked too
//   authority-key   {"number", "certificate", "cross", "sealed"}                  not for edges
//   authority       {"was", "signs", "trusted": [{"number", "certificate", "cross"}]}
//   dead-letter     {"edge", "purge", "to", "why"}                                not for edges
//
// `was` is the version that a change was made from. An entry that was made from an older version is refused:
// when two nodes change the same record at once, one of them has to try again. So a join token admits one
// edge, however many nodes are asked at once.
class Membership {
 public:
  static constexpr std::size_t kMaxDeadLetters = 1000;
  static constexpr std::size_t kMaxAuthorities = 8;
  static constexpr std::size_t kMaxCertificateBytes = 4096;

  using Edges = std::map<std::string, EdgeRecord, std::less<>>;

  Membership();
  const Edges& edges() const { return *edges_; }
  const EdgeRecord* edge(std::string_view name) const;

  // Oldest first. signs() is the number of the one that signs; 0: there is none yet. A last authority with a
  // larger number has been made, but not announced yet.
  const std::vector<CaRecord>& cas() const { return *cas_; }
  std::uint64_t signing_ca_number() const { return signing_ca_number_; }
  const CaRecord* signing_ca() const;
  const CaRecord* unannounced_ca() const;
  // The certificates of all announced authorities, one after the other.
  std::string trusted_ca_pem() const;
  // The version of the announced authorities, for `was`.
  std::uint64_t ca_list_version() const { return ca_list_version_; }

  const CowList<std::shared_ptr<const DeadLetterPurge>>& dead_letters() const { return dead_letters_; }

  // False: the payload is malformed, or does not fit the current state.
  bool apply(std::string_view kind, const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms);

  // Write to an open object: for the store's base, and for edges.
  void write(wire::JsonWriter& to) const;
  void write_for_edges(wire::JsonWriter& to) const;
  // For people: only the counts.
  void write_summary(wire::JsonWriter& to) const;
  // Reads the output of write(). Members that a base of an earlier version lacks are empty.
  void read(wire::JsonObjectReader& fields);

 private:
  bool apply_edge_added(const wire::Json& payload, std::uint64_t seq);
  bool apply_token(const wire::Json& payload, std::uint64_t seq);
  bool apply_edge(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms);
  bool apply_ca_key(const wire::Json& payload);
  bool apply_ca_announcement(const wire::Json& payload, std::uint64_t seq);
  bool apply_dead_letter(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms);
  void store_edge(EdgeRecord edge);
  void store_dead_letter(DeadLetterPurge letter);

  CowValue<Edges> edges_;
  // When an edge began to take keys of its region, or gave them up, as far as this node has read the entries:
  // only the last half hour matters. Not in the base, which older nodes read too.
  CowValue<std::map<std::string, std::int64_t, std::less<>>> since_ms_;
  std::shared_ptr<const std::vector<CaRecord>> cas_;
  std::uint64_t signing_ca_number_ = 0;
  std::uint64_t ca_list_version_ = 0;
  CowList<std::shared_ptr<const DeadLetterPurge>> dead_letters_;
};

// The payloads of entries, as apply() reads them.
std::string edge_added_payload(const EdgeRecord& edge);
std::string edge_token_payload(const EdgeRecord& edge, const JoinToken& token);
enum class EdgeChangeKind : std::uint8_t { kChange, kJoin, kRevoke };
std::string edge_payload(const EdgeRecord& edge, EdgeChangeKind step = EdgeChangeKind::kChange);
std::string edge_removed_payload(const EdgeRecord& edge);
std::string ca_key_payload(const CaRecord& authority);
std::string ca_announcement_payload(std::uint64_t was, std::uint64_t signs,
                                    const std::vector<CaRecord>& trusted);
std::string dead_letter_payload(const DeadLetterPurge& letter);

}  // namespace meridian::control
