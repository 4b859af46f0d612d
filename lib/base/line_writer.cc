#include "lib/base/line_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace meridian {
namespace {

int open_for_lines(const std::string& path) {
  return ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
}

}  // namespace

Result<std::unique_ptr<LineWriter>> LineWriter::open(const std::string& path, int standard_stream,
                                                     std::size_t buffer_bytes) {
  const int file = path == "-" ? ::fcntl(standard_stream, F_DUPFD_CLOEXEC, 0) : open_for_lines(path);
  if (file < 0) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "cannot open the log file " + path + ": " + std::strerror(errno));
  }
  return std::unique_ptr<LineWriter>(new LineWriter(path, file, buffer_bytes));
}

LineWriter::LineWriter(std::string path, int file, std::size_t buffer_bytes)
    : path_(std::move(path)),
      buffer_bytes_(buffer_bytes),
      file_(file),
      thread_([this] { run_writer_thread(); }) {}

LineWriter::~LineWriter() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
  ::close(file_);
}

bool LineWriter::write(std::string_view lines) {
  bool was_empty = false;
  {
    MutexLock lock(mutex_);
    if (pending_lines_.size() + lines.size() > buffer_bytes_) {
      dropped_.fetch_add(1, std::memory_order_relaxed);
      return false;
    }
    was_empty = pending_lines_.empty();
    pending_lines_.append(lines);
  }
  if (was_empty) wake_.notify_one();
  return true;
}

void LineWriter::reopen() {
  {
    MutexLock lock(mutex_);
    if (!reopen_at_) reopen_at_ = pending_lines_.size();
  }
  wake_.notify_one();
}

void LineWriter::run_writer_thread() {
  // Swapping two buffers reuses their capacity.
  std::string lines;
  while (true) {
    lines.clear();
    std::optional<std::size_t> reopen_at;
    {
      MutexLock lock(mutex_);
      while (pending_lines_.empty() && !reopen_at_ && !stopping_) wake_.wait(mutex_);
      if (pending_lines_.empty() && stopping_) return;
      lines.swap(pending_lines_);
      std::swap(reopen_at, reopen_at_);
    }
    const std::string_view all = lines;
    write_to_file(all.substr(0, reopen_at.value_or(all.size())));
    if (!reopen_at) continue;
    reopen_file();
    write_to_file(all.substr(*reopen_at));
  }
}

void LineWriter::reopen_file() {
  if (path_ == "-") return;
  const int file = open_for_lines(path_);
  if (file < 0) return;
  ::close(std::exchange(file_, file));
  has_partial_line_ = false;
}

// Drops lines that cannot be written, so that requests are not blocked. A partially written line is
// terminated before the next write.
void LineWriter::write_to_file(std::string_view lines) {
  if (has_partial_line_ && !lines.empty()) has_partial_line_ = ::write(file_, "\n", 1) != 1;
  while (!lines.empty()) {
    const ssize_t written = ::write(file_, lines.data(), lines.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) {
      dropped_.fetch_add(1, std::memory_order_relaxed);
      lost_lines_.fetch_add(static_cast<std::uint64_t>(std::count(lines.begin(), lines.end(), '\n')),
                            std::memory_order_relaxed);
      return;
    }
    has_partial_line_ = lines[static_cast<std::size_t>(written) - 1] != '\n';
    lines.remove_prefix(static_cast<std::size_t>(written));
  }
}

}  // namespace meridian
