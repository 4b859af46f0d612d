#include "edge/certificates/certificate_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/private_file.h"

namespace meridian::edge {
namespace {

std::string host_file_name(std::string_view name) {
  std::string file(name);
  std::replace(file.begin(), file.end(), '*', '_');
  return file + ".json";
}

Result<acme::Record> read_record(const std::filesystem::path& path) {
  const Result<std::optional<std::string>> text = read_private_file(path);
  if (!text) return Failure(text.error());
  const Result<wire::Json> json = wire::Json::parse(text->value_or(""));
  Result<acme::Record> record = json ? wire::parse_managed_certificate(*json, true) : Failure(json.error());
  if (!record) record.error().context.insert(0, path.string() + ": ");
  return record;
}

}  // namespace

Result<std::unique_ptr<CertificateFolder>> CertificateFolder::open(const std::string& path) {
  std::error_code error;
  if (std::filesystem::create_directories(path, error)) {
    std::filesystem::permissions(path, std::filesystem::perms::owner_all, error);
    sync_directory(path + "/..");
  }
  const int lock = error ? -1 : ::open((path + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock >= 0) return std::unique_ptr<CertificateFolder>(new CertificateFolder(path, lock));
  if (!error) error = std::error_code(errno, std::generic_category());
  return fail(ErrorCode::kIo, ErrorSource::kOperator,
              "cannot save certificates in " + path + ": " + error.message());
}

CertificateFolder::~CertificateFolder() { ::close(lock_); }

bool CertificateFolder::try_lock() {
  if (!holds_lock_ && !has_released_lock_) holds_lock_ = ::flock(lock_, LOCK_EX | LOCK_NB) == 0;
  return holds_lock_;
}

void CertificateFolder::release_lock() {
  ::flock(lock_, LOCK_UN);
  holds_lock_ = false;
  has_released_lock_ = true;
}

bool CertificateFolder::has_changed() const {
  std::error_code error;
  return std::filesystem::last_write_time(path_, error) != read_at_;
}

std::vector<acme::Record> CertificateFolder::read_all(const Logger& logger) {
  std::error_code error;
  read_at_ = std::filesystem::last_write_time(path_, error);
  std::vector<acme::Record> records;
  for (std::filesystem::directory_iterator each(path_, error), end; !error && each != end;
       each.increment(error)) {
    if (each->path().extension() != ".json") continue;
    if (Result<acme::Record> record = read_record(each->path())) {
      records.push_back(*std::move(record));
    } else {
      logger.error("skipping a stored certificate that cannot be read: " + record.error().context);
    }
  }
  if (error) logger.error("cannot read " + path_.string() + ": " + error.message());
  return records;
}

Result<void> CertificateFolder::write(const acme::Record& record) {
  return write_file(host_file_name(record.name), wire::to_json_object(record) + "\n");
}

void CertificateFolder::remove(std::string_view name) {
  std::error_code error;
  if (holds_lock_) std::filesystem::remove(path_ / host_file_name(name), error);
}

Result<std::optional<std::string>> CertificateFolder::read_file(std::string_view file) const {
  return read_private_file(path_ / file);
}

Result<void> CertificateFolder::write_file(std::string_view file, std::string_view text) {
  if (!holds_lock_)
    return fail(ErrorCode::kRefused, ErrorSource::kEdge, "another process writes " + path_.string());
  return write_private_file(path_ / file, text);
}

}  // namespace meridian::edge
