#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::edge {

// Many path patterns (lib/http/pattern.h), and which of them match a path. A search costs a few instructions
// for each character of the path, however many patterns there are: each is filed under the text that stands
// before its first "*" or behind its last one, whichever is longer. Only patterns without such a text, as
// "*a*", are compared one by one.
class PathPatterns {
 public:
  // `patterns`: each with the number that find() reports. Several may have the same number.
  struct Pattern {
    std::string text;
    std::uint32_t number = 0;
  };
  explicit PathPatterns(std::vector<Pattern> patterns);

  // Appends the numbers of the patterns that match; in any order, and more than once where several patterns
  // of one number match.
  void find(std::string_view path, std::vector<std::uint32_t>& to) const;

 private:
  enum class Side : std::uint8_t { kHead, kTail };
  // How a pattern goes on beside its literal text.
  enum class Shape : std::uint8_t { kExact, kOpen, kOther };
  struct IndexedPattern {
    Pattern pattern;
    std::uint32_t literal = 0;  // length of the pattern's literal text
    Shape shape = Shape::kOther;
  };

  // The patterns that begin, or end, with a literal text, by a hash of that text.
  template <Side kSide>
  class Index {
   public:
    void build(std::vector<IndexedPattern> patterns);
    void find(std::string_view path, std::vector<std::uint32_t>& to) const;
    bool empty() const { return patterns_.empty(); }

   private:
    // Mixes into `hash` the bytes between two lengths, counted from this side.
    static std::uint64_t mix(std::uint64_t hash, std::string_view text, std::size_t from, std::size_t to);
    // Calls `take` with the hash of the text's part of each length, from one length to the next.
    template <class Take>
    void for_each_literal_hash(std::string_view text, const Take& visit) const;
    bool matches(const IndexedPattern& indexed, std::string_view path) const;
    std::size_t slot_of(std::uint64_t hash) const { return hash >> shift_; }

    std::vector<std::uint32_t> lengths_;    // of the literals, ascending, each once
    std::vector<IndexedPattern> patterns_;  // by hash
    std::vector<std::uint64_t> hashes_;     // of those
    std::vector<std::uint32_t> first_;      // by slot: the first of it or of a later one
    unsigned shift_ = 0;
  };

  Index<Side::kHead> heads_;
  Index<Side::kTail> tails_;
};

}  // namespace meridian::edge
