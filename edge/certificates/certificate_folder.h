#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/acme/schedule.h"
#include "lib/base/logger.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The directory in which an edge stores its ACME certificates: one file per host, with its key and order
// state. Files are readable only by their owner and replaced atomically. If several processes share the
// directory, as in an upgrade, only the lock holder writes. Calls block; single-threaded.
class CertificateFolder {
 public:
  // Opens the directory, creating it if it is missing.
  [[nodiscard]] static Result<std::unique_ptr<CertificateFolder>> open(const std::string& path);
  ~CertificateFolder();
  CertificateFolder(const CertificateFolder&) = delete;
  CertificateFolder& operator=(const CertificateFolder&) = delete;

  // Tries to acquire the write lock, and returns holds_lock(). Never succeeds after release_lock().
  bool try_lock();
  bool holds_lock() const { return holds_lock_; }
  void release_lock();
  // Returns true if a file was written since the last read_all() began.
  bool has_changed() const;

  // Reads all certificate records. Skips unreadable files and logs each.
  std::vector<acme::Record> read_all(const Logger& logger);
  [[nodiscard]] Result<void> write(const acme::Record& record);
  void remove(std::string_view name);

  // read_file() and write_file() access other files in the directory by name, such as the ACME account key.
  [[nodiscard]] Result<std::optional<std::string>> read_file(std::string_view file) const;
  [[nodiscard]] Result<void> write_file(std::string_view file, std::string_view text);

 private:
  CertificateFolder(std::filesystem::path path, int lock) : path_(std::move(path)), lock_(lock) {}

  const std::filesystem::path path_;
  const int lock_;
  bool holds_lock_ = false;
  bool has_released_lock_ = false;
  std::filesystem::file_time_type read_at_;
};

}  // namespace meridian::edge
