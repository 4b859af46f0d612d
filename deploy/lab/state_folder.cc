#include "deploy/lab/state_folder.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>

namespace meridian::lab {
namespace {

Failure unusable(const std::string& folder, const std::string& why) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, folder + " " + why);
}

bool has_listener(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return false;
  std::memcpy(address.sun_path, path.c_str(), path.size());
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool listens = connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  close(fd);
  return listens;
}

}  // namespace

std::string control_socket_path(const std::string& folder) { return folder + "/control"; }

Result<void> prepare_state_folder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return unusable(folder, "cannot be created: " + error.message());
  if (has_listener(control_socket_path(folder)))
    return unusable(folder, "is in use by a running lab; choose another folder with --state");
  if (!std::filesystem::is_empty(folder, error) &&
      !std::filesystem::is_socket(control_socket_path(folder), error))
    return unusable(folder, "has files that no lab has made; choose an empty folder with --state");
  for (const std::filesystem::directory_entry& entry : std::filesystem::directory_iterator(folder, error)) {
    std::filesystem::remove_all(entry.path(), error);
    if (error) return unusable(folder, "cannot be emptied: " + error.message());
  }
  if (error) return unusable(folder, "cannot be read: " + error.message());
  return {};
}

Result<void> replace_file_atomically(const std::string& path, std::string_view text) {
  const std::string fresh = path + ".new";
  std::ofstream file(fresh, std::ios::binary);
  file << text;
  file.close();
  if (!file || rename(fresh.c_str(), path.c_str()) != 0) return unusable(path, "cannot be written");
  return {};
}

}  // namespace meridian::lab
