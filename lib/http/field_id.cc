#include <array>
#include <cstring>

#include "lib/http/lowercase_field_name.h"
#include "lib/http/message.h"

// Looks up known header names with a compile-time perfect hash of the name's length and three of its letters.
// The candidate is then compared in full, ignoring case.
namespace meridian::http {
namespace {

constexpr std::string_view kNames[] = {
#define FIELD(id, name) name,
#include "lib/http/field_names.def"
#undef FIELD
};
constexpr std::size_t kCount = std::size(kNames);
constexpr std::size_t kShortest = 2;
constexpr std::size_t kLongest = 32;
constexpr unsigned kTableBits = 9;
static_assert(kCount < 128, "FieldSet has room for 128 fields");

constexpr std::uint32_t name_hash_key(const char* name, std::size_t size) {
  constexpr std::uint32_t kLowerCase = 0x20202000;
  const auto letter = [](char c) { return static_cast<std::uint32_t>(static_cast<unsigned char>(c)); };
  return static_cast<std::uint32_t>(size) | letter(name[0]) << 8U | letter(name[size - 1]) << 16U |
         letter(name[size - 2]) << 24U | kLowerCase;
}

constexpr std::size_t hash_slot(std::uint32_t key, std::uint32_t factor) {
  return (key * factor) >> (32U - kTableBits);
}

constexpr bool is_perfect(std::uint32_t factor) {
  std::array<bool, 1U << kTableBits> used{};
  for (std::string_view name : kNames) {
    bool& slot = used[hash_slot(name_hash_key(name.data(), name.size()), factor)];
    if (slot) return false;
    slot = true;
  }
  return true;
}

constexpr std::uint32_t find_factor() {
  std::uint32_t factor = 0x9e3779b1U;
  // An even step keeps the factor odd, as a multiplicative hash requires.
  while (!is_perfect(factor)) factor += 0x3c6ef372U;
  return factor;
}
constexpr std::uint32_t kFactor = find_factor();

constexpr auto kSlots = [] {
  std::array<std::uint8_t, 1U << kTableBits> slots{};
  for (auto& slot : slots) slot = static_cast<std::uint8_t>(kCount);
  for (std::size_t i = 0; i < kCount; ++i) {
    slots[hash_slot(name_hash_key(kNames[i].data(), kNames[i].size()), kFactor)] =
        static_cast<std::uint8_t>(i);
  }
  return slots;
}();

// A name matches a known name if (name | fold) == lower in every byte. `fold` is 0x20 for letters and 0 for
// other characters, which must match exactly.
struct Folded {
  char lower[kLongest] = {};
  char fold[kLongest] = {};
  std::size_t size = 0;
};

constexpr auto kFolded = [] {
  std::array<Folded, kCount + 1> table{};
  for (std::size_t i = 0; i < kCount; ++i) {
    table[i].size = kNames[i].size();
    for (std::size_t j = 0; j < kNames[i].size(); ++j) {
      const char c = kNames[i][j];
      const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
      table[i].lower[j] = letter ? static_cast<char>(c | 0x20) : c;
      table[i].fold[j] = letter ? 0x20 : 0;
    }
  }
  return table;
}();

static_assert([] {
  for (std::string_view name : kNames) {
    if (name.size() < kShortest || name.size() > kLongest) return false;
  }
  return true;
}());

template <class Word>
bool same_at(const char* name, const Folded& known, std::size_t at) {
  Word a = 0;
  Word lower = 0;
  Word fold = 0;
  std::memcpy(&a, name + at, sizeof a);
  std::memcpy(&lower, known.lower + at, sizeof lower);
  std::memcpy(&fold, known.fold + at, sizeof fold);
  return static_cast<Word>(a | fold) == lower;
}

// Compares `name` with a known header name, one machine word at a time. The last word overlaps the previous
// one, to avoid reading past the name.
template <class Word>
bool same_in_words(const char* name, const Folded& known) {
  std::size_t at = 0;
  for (; at + sizeof(Word) < known.size; at += sizeof(Word)) {
    if (!same_at<Word>(name, known, at)) return false;
  }
  return same_at<Word>(name, known, known.size - sizeof(Word));
}

bool same(const char* name, const Folded& known) {
  if (known.size >= 8) return same_in_words<std::uint64_t>(name, known);
  if (known.size >= 4) return same_in_words<std::uint32_t>(name, known);
  return same_in_words<std::uint16_t>(name, known);
}

}  // namespace

FieldId field_id(std::string_view name) {
  if (name.size() < kShortest) return FieldId::kOther;
  const std::size_t index = kSlots[hash_slot(name_hash_key(name.data(), name.size()), kFactor)];
  const Folded& known = kFolded[index];
  if (known.size != name.size() || !same(name.data(), known)) return FieldId::kOther;
  return static_cast<FieldId>(index);
}

std::string_view lowercase_field_name(FieldId id) {
  const Folded& known = kFolded[static_cast<std::size_t>(id)];
  return {known.lower, known.size};
}

std::string_view field_name(FieldId id) {
  return id == FieldId::kOther ? std::string_view() : kNames[static_cast<std::size_t>(id)];
}

}  // namespace meridian::http
