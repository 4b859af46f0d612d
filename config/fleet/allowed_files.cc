#include "config/fleet/allowed_files.h"

#include <algorithm>
#include <filesystem>

#include "config/check/check_parts.h"
#include "config/fleet/secret_references.h"
#include "config/fleet/site_resources.h"

namespace meridian::config {
namespace {

// Returns the absolute path without links, with a final slash. The end of the path need not exist. Returns ""
// if the result could change once it exists: after a dangling link, or with ".." below a missing folder.
std::string resolve_links(const std::filesystem::path& path) {
  std::error_code failed;
  std::filesystem::path existing = std::filesystem::absolute(path, failed), missing;
  for (; existing.has_relative_path(); existing = existing.parent_path()) {
    if (std::filesystem::exists(std::filesystem::symlink_status(existing, failed))) break;
    if (existing.filename() == "..") return {};
    missing = existing.filename() / missing;
  }
  const std::filesystem::path resolved = std::filesystem::canonical(existing, failed);
  return failed ? std::string() : (resolved / missing).string();
}

bool lies_in_allowed_folder(const std::filesystem::path& path, const EdgeConfig& local) {
  const std::string resolved = resolve_links(path);
  return std::ranges::any_of(local.allow_files, [&](const std::string& folder) {
    const std::string prefix = resolve_links(folder);
    return !prefix.empty() && resolved.starts_with(prefix);
  });
}

}  // namespace

bool allows_all_files(const EdgeConfig& local) { return std::ranges::count(local.allow_files, "/") != 0; }

bool is_file_allowed(const std::string& file, const EdgeConfig& local) {
  if (allows_all_files(local) || !secret_of_placeholder(file).empty()) return true;
  if (!lies_in_allowed_folder(file, local)) return false;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(file, failed), end; !failed && entry != end;
       entry.increment(failed)) {
    if (!lies_in_allowed_folder(entry->path(), local)) return false;
  }
  return true;
}

void check_allowed_files(const FleetConfig& fleet, const EdgeConfig& local, Diagnostics& problems) {
  if (allows_all_files(local)) return;
  const auto check = [&](const std::vector<ResourceUse>& uses, const std::string& prefix) {
    for (const ResourceUse& use : uses) {
      if (is_file_allowed(use.value, local)) continue;
      problems.add_error(prefix + use.path, "found " + quote_for_error_message(use.value) +
                                                ", which leads outside the folders that this edge allows; "
                                                "move it, or change `allow_files` in this edge's own file");
    }
  };
  check(find_file_uses_outside_sites(fleet), "");
  for (std::size_t i = 0; i < fleet.sites.size(); ++i)
    check(find_file_uses(fleet.sites[i]), config_path_with_index("sites", i) + ".");
}

}  // namespace meridian::config
