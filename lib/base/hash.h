#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

namespace meridian {

// XXH3: fast and well mixed, the same in every process and on every machine; not for secrets.
std::uint64_t hash_bytes(std::string_view bytes, std::uint64_t seed = 0);

// The same hash of bytes that come in pieces, wherever they are cut.
class IncrementalHash {
 public:
  IncrementalHash();
  ~IncrementalHash();
  IncrementalHash(const IncrementalHash&) = delete;
  IncrementalHash& operator=(const IncrementalHash&) = delete;
  void add(std::string_view bytes);
  // The hash of all bytes added so far.
  std::uint64_t value() const;

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace meridian
