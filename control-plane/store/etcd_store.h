#pragma once

#include <memory>
#include <string>

#include "control-plane/log/log_store.h"
#include "control-plane/store/etcd_client.h"
#include "control-plane/store/etcd_text.h"

namespace meridian::control {

// Stores the log in etcd, for a control plane with several nodes. Keys under the prefix:
//
//   head            "SEQ EPOCH"; compared and written by every append and every leader change
//   log/SEQ         one entry as a JSON line
//   first           the first sequence number still in log/, if it is not 1
//   base            the snapshot's manifest: "SEQ ID COUNT SHA-256"
//   base/ID/N       the snapshot's chunks, because etcd limits the size of values
//   lease           the leader's node name, bound to an etcd lease and deleted when that expires
//
// An append is one transaction. If its response is lost, the retry detects from the log entries that the
// first attempt succeeded.
class EtcdStore final : public LogStore {
 public:
  EtcdStore(EventLoop& loop, Resolver& resolver, const EtcdOptions& options);

  void append(const LogHead& after, std::vector<LogEntry> entries,
              std::function<void(AppendResult)> done) override;
  void read_entries_after(std::uint64_t after, std::size_t max_entries, ReadConsistency freshness,
                          Done<std::vector<LogEntry>> done) override;
  void read_log_head(ReadConsistency freshness, Done<LogHead> done) override;
  void set_change_callback(std::function<void()> changed) override;
  void compact(LogSnapshot base, Done<void> done) override;
  void load_snapshot(ReadConsistency freshness, Done<std::optional<LogSnapshot>> done) override;
  void initialize_for_import(std::optional<LogSnapshot> base, std::uint64_t epoch,
                             Done<LogHead> done) override;
  void acquire_lease(std::string node, Done<Lease> done) override;
  void renew_lease(const Lease& lease, Done<void> done) override;
  void release_lease(const Lease& lease, Done<void> done) override;
  std::int64_t lease_ttl_ms() const override { return options_.lease_ms; }
  std::string description() const override;
  std::string out_of_space_reason() const override { return full_; }
  StoreFullMessage store_full_message() const override {
    return {"etcd has used up its quota (--quota-backend-bytes)",
            "Make room by `etcdctl compact`, `etcdctl defrag` and then `etcdctl alarm disarm`"};
  }

 private:
  // Receives the response to a transaction, or an error.
  using TransactionCallback = std::function<void(Result<etcd::TransactionResponse>)>;
  void run_transaction(std::string body, TransactionCallback done) {
    run_transaction(std::move(body), options_.attempt_ms, std::move(done));
  }
  void run_transaction(std::string body, std::int64_t attempt_ms, TransactionCallback done);

  std::string prefixed_key(std::string_view name) const { return options_.prefix + std::string(name); }
  std::string log_entry_key(std::uint64_t seq) const {
    return prefixed_key("log/") + etcd::format_zero_padded_number(seq);
  }
  std::string make_log_head_unchanged_condition(const LogHead& head) const;
  static std::string format_head_value(std::uint64_t seq, std::uint64_t epoch);

  // Polls etcd for the NOSPACE alarm, which means that its quota is exhausted.
  void poll_quota_alarm();

  // Reads at most `max_entries` log entries in one etcd request.
  void read_batch(std::uint64_t after, std::size_t max_entries, ReadConsistency freshness,
                  Done<std::vector<LogEntry>> done);

  class SnapshotWriter;
  class SnapshotReader;
  class LeaseAcquisition;

  const EtcdOptions options_;
  EtcdClient client_;
  std::size_t read_batch_size_;  // how many entries fit in one response, estimated from recent entry sizes
  std::string full_;
  Timer quota_timer_;
};

}  // namespace meridian::control
