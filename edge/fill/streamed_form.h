#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "edge/fill/slow_reader_budget.h"
#include "edge/forms/encoder_pool.h"

namespace meridian::edge {

class Fill;
class StreamingVariant;

// The forms that the requests of one loop share, by fill and coding.
using SharedVariantMap = std::map<std::pair<const Fill*, coding::Coding>, StreamingVariant*>;

// A body in one coding, compressed piece by piece while it streams. Several requests may share it: the one
// that is ahead supplies the plain bytes, and all send the same pieces. On one loop.
class StreamingVariant : public std::enable_shared_from_this<StreamingVariant> {
 public:
  // `encoder` comes from `pool`, and goes back there.
  StreamingVariant(EncoderPool& pool, coding::Coding coding, EncoderPool::Encoder encoder)
      : pool_(pool), coding_(coding), encoder_(std::move(encoder)) {}
  ~StreamingVariant();
  StreamingVariant(const StreamingVariant&) = delete;
  StreamingVariant& operator=(const StreamingVariant&) = delete;

  // Before the first piece: enters `table`, and keeps all pieces for readers that come later. `budget` holds
  // the length of the plain body.
  void enable_sharing(SharedVariantMap& table, const Fill& fill, std::unique_ptr<SlowReaderBudget> budget);

  struct Piece {
    std::size_t plain_bytes = 0;
    std::optional<SharedBytes> coded;  // empty: memory lacked, and the form is broken
    bool is_last = false;
  };
  bool has_piece(std::size_t number) const { return number < made_; }
  // Needs has(number). A form that is not shared gives each piece once.
  Piece read_piece(std::size_t number);
  bool is_compressing() const { return is_compressing_; }
  // Orders the next piece. Needs !is_making().
  void compress_next_piece(std::string plain, bool is_last);
  // `made` is called when the piece that was ordered is there.
  void wait_for_piece(std::function<void()> made) { waiters_.push_back(std::move(made)); }

 private:
  void add_piece(Piece piece);

  EncoderPool& pool_;
  const coding::Coding coding_;
  EncoderPool::Encoder encoder_;       // nullptr behind the last piece
  SharedVariantMap* table_ = nullptr;  // nullptr: the form has one reader
  const Fill* fill_ = nullptr;
  std::weak_ptr<const Fill> fill_memory_;  // keeps the address, which is the key, from being reused
  std::unique_ptr<SlowReaderBudget> budget_;
  std::vector<Piece> pieces_;  // that a reader may still take
  std::size_t made_ = 0;
  bool is_compressing_ = false;
  std::vector<std::function<void()>> waiters_;
};

}  // namespace meridian::edge
