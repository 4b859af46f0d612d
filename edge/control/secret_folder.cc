#include "edge/control/secret_folder.h"

#include <sys/stat.h>

#include <filesystem>

#include "config/fleet/secret_references.h"
#include "lib/base/private_file.h"

namespace meridian::edge {

SecretValues SecretFolder::read_all() const {
  SecretValues values;
  std::error_code error;
  for (std::filesystem::directory_iterator each(path_, error), end; !error && each != end;
       each.increment(error)) {
    if (each->path().extension() != config::kSecretFileSuffix) continue;
    const std::optional<std::string> value = read_private_file(each->path()).value_or(std::nullopt);
    if (value) values[each->path().stem()] = std::make_shared<const std::string>(*value);
  }
  return values;
}

bool SecretFolder::contains(std::string_view name) const {
  std::error_code error;
  return std::filesystem::exists(config::secret_file(path_, name), error);
}

Result<void> SecretFolder::write(std::string_view name, std::string_view value) const {
  const std::string file = config::secret_file(path_, name);
  if (const auto old = read_private_file(file); old && *old == value) return {};
  if (::mkdir(path_.c_str(), 0700) == 0) sync_directory(path_ + "/..");
  return write_private_file(file, value);
}

Result<void> SecretFolder::remove(std::string_view name) const {
  const std::string file = config::secret_file(path_, name);
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail(ErrorCode::kIo, ErrorSource::kOperator, file + ": " + error.message());
  return {};
}

std::optional<recovery::HistoryMark> SecretFolder::read_mark() const {
  // A lost folder does not mean that all secrets were removed.
  if (std::error_code error; !std::filesystem::exists(path_, error)) return std::nullopt;
  return recovery::parse_history_mark(read_private_file(path_ + ".mark").value_or(std::nullopt).value_or(""));
}

Result<void> SecretFolder::write_mark(const recovery::HistoryMark& mark) const {
  return write_private_file(path_ + ".mark", serialize(mark));
}

}  // namespace meridian::edge
