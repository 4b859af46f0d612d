#pragma once

#include <cstddef>
#include <string>

#include "lib/base/result.h"

// Size-limited reading of files named by the operator. A regular file over the limit is rejected before it is
// read; a pipe or a device is rejected once it has delivered more than the limit. Errors name the file, and
// kTooLarge names the limit. All functions block.
namespace meridian {

inline constexpr std::size_t kMaxFirstLineBytes = std::size_t{64} * 1024;
// Maximum size of a PEM file; large enough for the revocation list of a public CA.
inline constexpr std::size_t kMaxPemFileBytes = std::size_t{256} * 1024 * 1024;

// These two return text as UTF-8 with LF and without byte order marks (see normalize_text()), and binary data
// unchanged. `name` identifies the descriptor in error messages.
[[nodiscard]] Result<std::string> read_bounded_file(const std::string& path, std::size_t max_bytes);
[[nodiscard]] Result<std::string> read_bounded_fd(int fd, const std::string& name, std::size_t max_bytes);
// These two return the exact bytes.
[[nodiscard]] Result<std::string> read_verbatim_file(const std::string& path, std::size_t max_bytes);
[[nodiscard]] Result<std::string> read_verbatim_fd(int fd, const std::string& name, std::size_t max_bytes);

// Returns the first `max_bytes` bytes verbatim, or the whole file if it is shorter. With `may_wait` false,
// does not wait for the writer of a pipe.
[[nodiscard]] Result<std::string> read_file_prefix(const std::string& path, std::size_t max_bytes,
                                                   bool may_wait = true);

// Returns the first line, normalized and without its line end, or "" for an empty file. Does not wait for the
// end of a pipe.
[[nodiscard]] Result<std::string> read_first_line(const std::string& path);
[[nodiscard]] Result<std::string> read_first_line_from_fd(int fd, const std::string& name);

// Fails if `path` is a pipe, a device, or a file larger than kMaxPemFileBytes. Call before OpenSSL opens the
// file, because OpenSSL reads without a limit. Succeeds for a missing file, which the caller reports.
[[nodiscard]] Result<void> check_pem_file_size(const std::string& path);

}  // namespace meridian
