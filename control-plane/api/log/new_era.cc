#include "control-plane/api/log/new_era.h"

#include <utility>

namespace meridian::control {

void begin_new_log_generation(ClusterLog& log, LogCommand author, const EdgeEventStreams::Position& from,
                              const Logger& logger, std::function<void(Result<void>)> done) {
  const std::string name = author.author;
  author.kind = "era";
  author.payload =
      ClusterState::make_new_log_generation_payload(log.state()->era(), from.era.value_or(0), from.seq);
  log.append(std::move(author),
             [&log, name, from, logger, done = std::move(done)](const Result<AppendReceipt>& receipt) {
               if (receipt) {
                 logger.warning("this log was restored from a backup: " + name + " has applied entry " +
                                std::to_string(from.seq) +
                                ", which the backup does not have; a new era begins with entry " +
                                std::to_string(receipt->seq) + ". " + std::string(kRestoreWarning));
                 return done({});
               }
               // Another edge's request has already started the new log generation (era). Re-read the log to
               // see that entry.
               if (receipt.error().code == ErrorCode::kInvalid)
                 return log.poll_for_new_entries([done] { done({}); });
               done(Failure(receipt.error()));
             });
}

}  // namespace meridian::control
