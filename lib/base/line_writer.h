#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "lib/base/mutex.h"
#include "lib/base/result.h"

namespace meridian {

// Appends lines to a file on a separate thread, so that no caller waits for the disk. When the buffer is
// full, lines are dropped and counted. Thread-safe.
class LineWriter {
 public:
  // Opens the file now, so that a bad path fails here instead of at the first write. The path "-" selects the
  // descriptor `standard_stream`.
  [[nodiscard]] static Result<std::unique_ptr<LineWriter>> open(const std::string& path, int standard_stream,
                                                                std::size_t buffer_bytes);
  ~LineWriter();
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  // Queues one or more newline-terminated lines. Returns false and drops them if the buffer is full.
  bool write(std::string_view lines) EXCLUDES(mutex_);
  // Reopens the file by name after log rotation. Lines queued earlier go to the old file, which stays in use
  // if the new one cannot be opened.
  void reopen() EXCLUDES(mutex_);
  // Returns the number of write() calls dropped because the buffer was full, plus the number of failed disk
  // writes.
  std::uint64_t dropped_writes() const { return dropped_.load(std::memory_order_relaxed); }
  // Returns and resets the number of lines lost to write errors, such as a full disk.
  std::uint64_t get_and_reset_lost_line_count() { return lost_lines_.exchange(0, std::memory_order_relaxed); }

 private:
  LineWriter(std::string path, int file, std::size_t buffer_bytes);
  void run_writer_thread() EXCLUDES(mutex_);
  void write_to_file(std::string_view lines);
  void reopen_file();

  const std::string path_;
  const std::size_t buffer_bytes_;
  int file_;  // file descriptor; used only by the writer thread

  // True if the file's last line is incomplete; used only by the writer thread.
  bool has_partial_line_ = false;
  // Guards the buffer of pending lines. Held to append a line or swap the buffer, never during disk writes.
  Mutex mutex_;
  CondVar wake_;
  std::string pending_lines_ GUARDED_BY(mutex_);
  // If a reopen is pending, the offset in `pending_lines_` of the first line that goes to the new file.
  std::optional<std::size_t> reopen_at_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::uint64_t> lost_lines_{0};
  std::thread thread_;
};

}  // namespace meridian
