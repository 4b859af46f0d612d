#include "edge/sites/site_files.h"

#include <cctype>
#include <filesystem>
#include <fstream>

#include "lib/base/hash.h"
#include "lib/base/rest_of.h"

namespace meridian::edge {
namespace {

Result<SiteFiles::Pages> read_pages(const std::string& folder) {
  SiteFiles::Pages pages;
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder, failed)) {
    const std::string name = entry.path().filename().string();
    if (name.size() != 8 || !name.ends_with(".html") || name[0] < '4' || name[0] > '5') continue;
    const bool whole_class = name.substr(1, 2) == "xx";
    const bool digits = std::isdigit(static_cast<unsigned char>(name[1])) &&
                        std::isdigit(static_cast<unsigned char>(name[2]));
    if (!whole_class && !digits) continue;
    std::ifstream file(entry.path(), std::ios::binary);
    std::string page = rest_of(file);
    if (!file.is_open() || file.bad()) {
      return fail(ErrorCode::kIo, ErrorSource::kOperator,
                  "cannot read the error page " + entry.path().string());
    }
    pages[whole_class ? name[0] - '0' : std::stoi(name)] = std::move(page);
  }
  if (failed) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "cannot read the folder of error pages " + folder + ": " + failed.message());
  }
  return pages;
}

}  // namespace

std::uint64_t SiteFiles::hash_of(std::initializer_list<std::string_view> names) {
  const MutexLock lock(mutex_);
  std::string all;
  for (const std::string_view name : names) {
    auto known = hashes_.find(name);
    if (known == hashes_.end()) {
      std::ifstream file{std::string(name), std::ios::binary};
      known = hashes_.emplace(name, name.empty() ? 0 : hash_bytes(rest_of(file))).first;
    }
    all.append(std::to_string(known->second)) += ' ';
  }
  return hash_bytes(all);
}

Result<SiteFiles::Pages> SiteFiles::error_pages(const std::string& folder) {
  if (folder.empty()) return Pages();
  const MutexLock lock(mutex_);
  if (const auto known = pages_.find(folder); known != pages_.end()) return known->second;
  Result<Pages> read = read_pages(folder);
  if (read) pages_.emplace(folder, *read);
  return read;
}

Result<std::shared_ptr<const ClientAuthority>> SiteFiles::client_authority(const std::string& ca_file,
                                                                           const std::string& crl_file) {
  if (ca_file.empty()) return std::shared_ptr<const ClientAuthority>();
  const MutexLock lock(mutex_);
  std::shared_ptr<const ClientAuthority>& known = authorities_[{ca_file, crl_file}];
  if (known != nullptr) return known;
  auto loaded = ClientAuthority::load(ca_file, crl_file);
  if (loaded) known = *loaded;
  return loaded;
}

}  // namespace meridian::edge
