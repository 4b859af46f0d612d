#include "edge/sites/site_file_cache.h"

#include <cctype>
#include <filesystem>

#include "lib/base/bounded_file.h"
#include "lib/base/hash.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kMaxErrorPageBytes = std::size_t{16} * 1024 * 1024;

// Returns the hash of a PEM file's content, or 0 if it is unusable. The code that loads the file reports why.
std::uint64_t hash_of_pem_file(const std::string& path) {
  if (path.empty() || !check_pem_file_size(path)) return 0;
  const Result<std::string> text = read_bounded_file(path, kMaxPemFileBytes);
  return text ? hash_bytes(*text) : 0;
}

Result<SiteFileCache::ErrorPages> read_pages(const std::string& folder) {
  SiteFileCache::ErrorPages pages;
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator(folder, failed)) {
    const std::string name = entry.path().filename().string();
    if (name.size() != 8 || !name.ends_with(".html") || name[0] < '4' || name[0] > '5') continue;
    const bool whole_class = name.substr(1, 2) == "xx";
    const bool digits = std::isdigit(static_cast<unsigned char>(name[1])) &&
                        std::isdigit(static_cast<unsigned char>(name[2]));
    if (!whole_class && !digits) continue;
    Result<std::string> page = read_verbatim_file(entry.path().string(), kMaxErrorPageBytes);
    if (!page && page.error().code == ErrorCode::kTooLarge) return Failure(page.error());
    if (!page) {
      return fail(ErrorCode::kIo, ErrorSource::kOperator,
                  "cannot read the error page " + entry.path().string());
    }
    pages[whole_class ? name[0] - '0' : std::stoi(name)] = *std::move(page);
  }
  if (failed) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "cannot read the folder of error pages " + folder + ": " + failed.message());
  }
  return pages;
}

}  // namespace

std::uint64_t SiteFileCache::content_hash(std::initializer_list<std::string_view> names) {
  const MutexLock lock(mutex_);
  std::string all;
  for (const std::string_view name : names) {
    auto known = hashes_.find(name);
    if (known == hashes_.end()) known = hashes_.emplace(name, hash_of_pem_file(std::string(name))).first;
    all.append(std::to_string(known->second)) += ' ';
  }
  return hash_bytes(all);
}

Result<SiteFileCache::ErrorPages> SiteFileCache::load_error_pages(const std::string& folder) {
  if (folder.empty()) return ErrorPages();
  const MutexLock lock(mutex_);
  if (const auto known = pages_.find(folder); known != pages_.end()) return known->second;
  Result<ErrorPages> read = read_pages(folder);
  if (read) pages_.emplace(folder, *read);
  return read;
}

Result<std::shared_ptr<const ClientCaStore>> SiteFileCache::load_client_ca(const std::string& ca_file,
                                                                           const std::string& crl_file) {
  if (ca_file.empty()) return std::shared_ptr<const ClientCaStore>();
  const MutexLock lock(mutex_);
  std::shared_ptr<const ClientCaStore>& known = client_cas_[{ca_file, crl_file}];
  if (known != nullptr) return known;
  auto loaded = ClientCaStore::load(ca_file, crl_file);
  if (loaded) known = *loaded;
  return loaded;
}

Result<signing::AwsCredentials> SiteFileCache::load_bucket_credentials(const std::string& file) {
  const MutexLock lock(mutex_);
  if (const auto known = bucket_credentials_.find(file); known != bucket_credentials_.end())
    return known->second;
  Result<signing::AwsCredentials> read = signing::read_aws_credentials(file);
  if (read) bucket_credentials_.emplace(file, *read);
  return read;
}

Result<std::shared_ptr<const config::RedirectMap>> SiteFileCache::load_redirect_map(const std::string& file) {
  if (file.empty()) return std::shared_ptr<const config::RedirectMap>();
  const MutexLock lock(mutex_);
  std::shared_ptr<const config::RedirectMap>& known = redirect_maps_[file];
  if (known != nullptr) return known;
  auto loaded = config::RedirectMap::load(file);
  if (loaded) known = *loaded;
  return loaded;
}

}  // namespace meridian::edge
