#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "control-plane/log/cow_map.h"
#include "control-plane/log/log_entry.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {

// A secret as the log stores it.
struct SealedSecret {
  std::string name;
  std::string sealed;        // the encrypted value (SecretCipher)
  bool is_one_line = false;  // true if the value is fit for a header (wire::secret_as_one_line)
  // The log entry that set the value.
  std::uint64_t seq = 0;
  std::int64_t time_ms = 0;
  std::string author = {};
};

// The fleet's secrets. Part of ClusterState; copies share the values.
class SecretState {
 public:
  static constexpr std::string_view kSetKind = "secret";
  static constexpr std::string_view kRemovedKind = "secret-removed";
  static constexpr std::size_t kMaxSealedBytes = std::size_t{64} * 1024 * 1024;  // of all secrets together
  using ByName = CowMap<std::string, std::shared_ptr<const SealedSecret>>;

  const ByName& by_name() const { return by_name_; }
  // Returns nullptr if there is no such secret.
  const SealedSecret* find(const std::string& name) const;
  // Returns true if the secret can be added or replaced within wire::kMaxSecrets and kMaxSealedBytes.
  bool has_room_for(const SealedSecret& secret) const;
  // Return the sequence numbers of the last entry that changed any secret, and of the last removal.
  std::uint64_t last_change_seq() const { return last_change_seq_; }
  std::uint64_t last_removal_seq() const { return last_removal_seq_; }

  static std::string make_set_payload(const SealedSecret& secret);
  // `config_version` is the newest configuration version, which is known not to use the secret. The entry is
  // rejected if a newer version comes first.
  static std::string make_removal_payload(std::string_view name, std::uint64_t config_version);
  // Both return false if the payload is malformed or contradicts the state.
  [[nodiscard]] bool apply_set_entry(const LogEntry& entry);
  [[nodiscard]] bool apply_removal_entry(const LogEntry& entry, std::uint64_t config_version);

  // Writes nothing if there never was a secret, so that older releases can read the snapshot.
  void write_snapshot_json(wire::JsonWriter& to) const;
  void read_snapshot_json(wire::JsonObjectReader& fields);

 private:
  std::size_t sealed_bytes_of(const std::string& name) const;
  void put(SealedSecret secret);

  ByName by_name_;
  std::size_t sealed_bytes_ = 0;
  std::uint64_t last_change_seq_ = 0;
  std::uint64_t last_removal_seq_ = 0;
};

}  // namespace meridian::control
