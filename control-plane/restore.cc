#include "control-plane/restore.h"

#include "control-plane/admin_recovery.h"
#include "control-plane/api/log/new_era.h"
#include "control-plane/store/log_restore.h"

namespace meridian::control {

std::string sqlite_log_path(const config::ControlConfig& config) { return config.data_folder + "/log.db"; }

Result<std::string> restore_node_log(const config::ControlConfig& config, const std::string& backup) {
  if (config.etcd) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "the log is in etcd, so restore it with the tools of etcd: stop all nodes and etcd servers, "
                "and run for each server: etcdctl snapshot restore " +
                    backup + " --data-dir FOLDER (from etcd 3.6 on: etcdutl snapshot restore)");
  }
  const Result<RestoredLog> restored = restore_backup(backup, sqlite_log_path(config));
  if (!restored) return Failure(restored.error());
  std::string said = "restored the log up to entry " + std::to_string(restored->seq);
  if (!restored->old_log_path.empty()) said += "; the log that was there is now " + restored->old_log_path;
  const Result<std::string> admin = request_admin_token(config);
  said += "; start the node\n" + (admin ? *admin : "warning: " + admin.error().context);
  said +=
      "\nwarning: the log lacks all changes since the backup. Edges and name servers keep their newer sites, "
      "drains and secrets until you decide.\nwarning: " +
      std::string(kRestoreWarning) + ".\nThe backup has:";
  for (const std::string& credential : restored->credentials) said += "\n  " + credential;
  return said;
}

}  // namespace meridian::control
