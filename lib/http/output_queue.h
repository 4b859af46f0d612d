#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/net/send_batch.h"
#include "lib/net/stream.h"

// The data that a connection has to send: text that was copied together and slices by reference, in order.
namespace meridian::http {

// Owned by one connection. Heads and small bodies are copied into one run of text, so that a small response
// is one piece of memory and one system call; large bodies are sent from where they are. The queue reuses its
// memory.
class OutputQueue {
 public:
  void append(std::string_view text);
  // The head of a message: its first line, its blocks of field lines, and what ends it.
  void append_head(std::string_view line, std::span<const std::string_view> blocks, std::string_view end);
  // By reference, or copied when it is small.
  void append(SharedBytes slice);

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // The memory that the queue keeps for later use.
  std::size_t memory_bytes() const { return text_.capacity() + parts_.capacity() * sizeof(Part); }

  // Writes until all is taken, the stream takes no more, or it fails: kOk (empty), kWouldBlock or kError.
  IoResult::Kind flush(Stream& stream);

  // Whether the queue holds a little text, perhaps with one slice behind it that is no file for this stream.
  bool fits_batched_send(std::size_t min_file_bytes) const;
  // For a writer that sends such a queue by itself: the bytes to send, and then the result of sending them.
  // Returns what flush() would.
  BatchedSend::Message front() const;
  IoResult::Kind record_sent(const IoResult& result);

  // Moves the first `bytes` to the end of `to`.
  void move_to(std::string& to, std::size_t bytes);
  // Returns everything that is left, as one piece; the queue is empty afterwards.
  SharedBytes drain_to_buffer();
  // Drops the last `bytes`, and copies what is left, so that the queue holds no memory of others.
  void drop_tail(std::size_t bytes);

  static constexpr std::size_t kCopyBytes = 8192;        // slices up to this size are copied
  static constexpr std::size_t kShortTextBytes = 16384;  // see is_short()
  static constexpr std::size_t kShortSliceBytes = 65536;

 private:
  struct Part {
    SharedBytes slice;       // without data: the next slice.size bytes of text_
    FileLocation file = {};  // where the slice begins in a file, if it lies in one
  };
  static constexpr int kVectorParts = 64;
  static constexpr std::size_t kTextCopyMax = 64 * 1024;  // with more text than this, slices are not copied

  // Collects what to write next, up to a part that is to be sent as a file, if there is one: `file`.
  int gather_iovecs(iovec* parts, std::size_t& bytes, std::size_t min_file_bytes, const Part*& file) const;
  // Notes that this many bytes were added to text_.
  void record_copied_bytes(std::size_t bytes);
  // The stream has taken only a part. Returns kWouldBlock.
  IoResult::Kind on_partial_write();
  void advance(std::size_t bytes);
  void compact();

  std::string text_;
  std::size_t text_sent_ = 0;
  std::vector<Part> parts_;
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

}  // namespace meridian::http
