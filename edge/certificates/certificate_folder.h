#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/acme/schedule.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The folder in which an edge keeps its managed certificates: one file for each host, with its key and the
// state of its order. Only the owner can read them, and each is replaced whole. If several processes use the
// folder, as in an upgrade, only the holder of the lock writes. Blocks; on one thread.
class CertificateFolder {
 public:
  // Creates the folder if it is missing.
  [[nodiscard]] static Result<std::unique_ptr<CertificateFolder>> open(const std::string& path);
  ~CertificateFolder();
  CertificateFolder(const CertificateFolder&) = delete;
  CertificateFolder& operator=(const CertificateFolder&) = delete;

  // Returns owns(). Never succeeds after let_go().
  bool try_lock();
  bool holds_lock() const { return holds_lock_; }
  void release_lock();
  // Whether a file was written since read_all() began.
  bool has_changed() const;

  // Leaves out the files that cannot be read, and reports each.
  std::vector<acme::Record> read_all(const std::function<void(const std::string&)>& log_error);
  [[nodiscard]] Result<void> write(const acme::Record& record);
  void remove(std::string_view name);

  // Other files, by their names.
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
