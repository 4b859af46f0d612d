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
class StreamedForm;

// The forms that the requests of one loop share, by fill and coding.
using SharedForms = std::map<std::pair<const Fill*, coding::Coding>, StreamedForm*>;

// A body in one coding, compressed piece by piece while it streams. Several requests may share it: the one
// that is ahead supplies the plain bytes, and all send the same pieces. On one loop.
class StreamedForm : public std::enable_shared_from_this<StreamedForm> {
 public:
  // `encoder` comes from `pool`, and goes back there.
  StreamedForm(EncoderPool& pool, coding::Coding coding, EncoderPool::Encoder encoder)
      : pool_(pool), coding_(coding), encoder_(std::move(encoder)) {}
  ~StreamedForm();
  StreamedForm(const StreamedForm&) = delete;
  StreamedForm& operator=(const StreamedForm&) = delete;

  // Before the first piece: enters `table`, and keeps all pieces for readers that come later. `budget` holds
  // the length of the plain body.
  void share(SharedForms& table, const Fill& fill, std::unique_ptr<SlowReaderBudget> budget);

  struct Piece {
    std::size_t plain_bytes = 0;
    std::optional<Slice> coded;  // empty: memory lacked, and the form is broken
    bool is_last = false;
  };
  bool has(std::size_t number) const { return number < made_; }
  // Needs has(number). A form that is not shared gives each piece once.
  Piece take(std::size_t number);
  bool is_making() const { return is_making_; }
  // Orders the next piece. Needs !is_making().
  void make(std::string plain, bool is_last);
  // `made` is called when the piece that was ordered is there.
  void await(std::function<void()> made) { waiters_.push_back(std::move(made)); }

 private:
  void add(Piece piece);

  EncoderPool& pool_;
  const coding::Coding coding_;
  EncoderPool::Encoder encoder_;  // nullptr behind the last piece
  SharedForms* table_ = nullptr;  // nullptr: the form has one reader
  const Fill* fill_ = nullptr;
  std::weak_ptr<const Fill> fill_memory_;  // keeps the address, which is the key, from being reused
  std::unique_ptr<SlowReaderBudget> budget_;
  std::vector<Piece> pieces_;  // that a reader may still take
  std::size_t made_ = 0;
  bool is_making_ = false;
  std::vector<std::function<void()>> waiters_;
};

}  // namespace meridian::edge
