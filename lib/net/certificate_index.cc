#include "lib/net/certificate_index.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>

#include "lib/base/bounded_file.h"

namespace meridian {
namespace {

// Reads a PEM file. Stops once the text exceeds kMaxPemBytes, so that the parser rejects it as too long.
Result<std::string> read_pem_file(const std::string& path) {
  return read_file_prefix(path, kMaxPemBytes + 1, /*may_wait=*/false);
}

void add_subfolder(const std::string& folder, std::vector<CertificateFiles>& to) {
  static constexpr std::pair<const char*, const char*> kLayouts[] = {{"/fullchain.pem", "/privkey.pem"},
                                                                     {"/tls.crt", "/tls.key"}};
  for (const auto& [certificate, key] : kLayouts) {
    // Add the entry even if the directory is inaccessible, so that it is reported as an unreadable
    // certificate.
    if (::access((folder + certificate).c_str(), F_OK) == 0 || errno == EACCES)
      return to.push_back({folder + certificate, folder + key});
  }
}

}  // namespace

Result<std::vector<CertificateFiles>> list_certificate_files(const std::string& folder) {
  constexpr std::size_t kEndingBytes = 4;
  std::set<std::string> paths;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(folder, failed), end; !failed && entry != end;
       entry.increment(failed)) {
    if (!entry->path().filename().string().starts_with('.')) paths.insert(entry->path().string());
  }
  if (failed) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "cannot read the folder of certificates " + folder + ": " + failed.message());
  }
  std::vector<CertificateFiles> found;
  // If `folder` is itself a certbot directory, use only fullchain.pem and privkey.pem. Certbot's other PEM
  // files only repeat parts of the chain.
  const std::string chain = std::filesystem::path(folder) / "fullchain.pem";
  const std::string its_key = std::filesystem::path(folder) / "privkey.pem";
  if (paths.contains(chain) && paths.contains(its_key))
    return std::vector<CertificateFiles>{{chain, its_key}};
  for (const std::string& path : paths) {
    if (path.ends_with(".pem") || path.ends_with(".crt")) {
      const std::string key = path.substr(0, path.size() - kEndingBytes) + ".key";
      found.push_back({path, paths.contains(key) ? key : path});
    } else if (!path.ends_with(".key") && std::filesystem::is_directory(path, failed)) {
      add_subfolder(path, found);
    }
  }
  return found;
}

std::string wildcard_name_for_host(std::string_view host) {
  const std::size_t dot = host.find('.');
  return dot == std::string_view::npos ? std::string() : std::string("*").append(host.substr(dot));
}

CertificateIndex::CertificateIndex(const std::vector<CertificateFiles>& files,
                                   const CertificateIndex* previous) {
  std::unordered_map<std::string_view, std::shared_ptr<ServerCertificate>> before;
  if (previous != nullptr) {
    for (const auto& certificate : previous->all_) before.emplace(certificate->source_name(), certificate);
  }
  std::set<std::string_view> seen;
  for (const CertificateFiles& each : files) {
    if (!seen.insert(each.certificate).second) continue;
    const auto old = before.find(each.certificate);
    const auto& certificate =
        all_.emplace_back(load_or_reuse_certificate(each, old == before.end() ? nullptr : old->second));
    for (const std::string& name : certificate->summary().names) by_name_[name].push_back(certificate);
  }
}

std::shared_ptr<ServerCertificate> CertificateIndex::load_or_reuse_certificate(
    const CertificateFiles& files, std::shared_ptr<ServerCertificate> before) {
  using State = ServerCertificate::State;
  Result<std::string> chain = read_pem_file(files.certificate);
  Result<std::string> key = files.key == files.certificate ? chain : read_pem_file(files.key);
  std::shared_ptr<ServerCertificate> now;
  if (!chain || !key) {
    now = std::make_shared<ServerCertificate>(files.certificate, (chain ? key : chain).error().context);
  } else if (before != nullptr && before->has_same_pem(*chain, *key)) {
    now = before;
  } else {
    now = std::make_shared<ServerCertificate>(files.certificate, *std::move(chain), *std::move(key));
    // If the files changed since the last load, parse them now rather than on first use. A half-written
    // renewal is then detected below, and the working certificate stays in use.
    if (before != nullptr) now->decode_once();
  }
  if (now->state() != State::kBroken || before == nullptr || before->state() == State::kBroken) return now;
  reload_warnings_.push_back(now->error_message() + "; the certificate that was read before stays in use");
  return before;
}

CertificateIndex::Certificates CertificateIndex::find(std::string_view host) const {
  Certificates found;
  if (const auto exact = by_name_.find(host); exact != by_name_.end()) found = exact->second;
  const std::string wildcard = wildcard_name_for_host(host);
  if (const auto more = by_name_.find(wildcard);
      more != by_name_.end() && !wildcard.empty() && wildcard != host)
    found.insert(found.end(), more->second.begin(), more->second.end());
  return found;
}

}  // namespace meridian
