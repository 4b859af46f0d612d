#include "control-plane/store/moved_log.h"

#include <sys/stat.h>

#include "lib/base/bounded_file.h"
#include "lib/base/private_file.h"

namespace meridian::control {
namespace {

std::string moved_marker_path(const std::string& path) { return path + "-moved"; }

std::string moved_marker_prefix(const LogHead& head) {
  return std::to_string(head.seq) + " " + std::to_string(head.epoch) + " ";
}

}  // namespace

Result<void> mark_log_as_moved(const std::string& path, const LogHead& head, const std::string& target) {
  const std::string marker = moved_marker_path(path);
  if (Result<void> written = write_private_file(marker, moved_marker_prefix(head) + target + "\n"); !written)
    return written;
  // Root may move the log of a service's user.
  static_cast<void>(::chmod(marker.c_str(), 0644));
  return {};
}

Result<void> refuse_moved_log(const std::string& path, const LogHead& head) {
  const std::string line = read_first_line(moved_marker_path(path)).value_or("");
  const std::string prefix = moved_marker_prefix(head);
  if (!line.starts_with(prefix)) return {};
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              path + " was moved to " + line.substr(prefix.size()) +
                  ", so commands to this node would not reach the fleet; set `etcd`, or delete " +
                  moved_marker_path(path) + " if no node uses the other store");
}

}  // namespace meridian::control
