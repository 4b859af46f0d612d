#include <algorithm>
#include <sstream>

#include "control-plane/store/etcd_store.h"
#include "lib/base/aead.h"
#include "lib/base/digest.h"
#include "lib/wire/parameters.h"

// Stores the log's snapshot in etcd as chunks, referenced by a manifest that is committed in one transaction.
namespace meridian::control {
namespace {

// Chunk size. Even in base64, it stays well below etcd's request limit of 1.5 MiB.
constexpr std::size_t kPieceBytes = 768 * 1024;
// Maximum number of chunks in a snapshot. Each chunk needs one comparison in the commit transaction, and etcd
// allows 128 by default. 120 chunks of 768 KiB hold 90 MiB, which is enough for the largest permitted cluster
// state (docs/internals/control-log.md).
constexpr std::size_t kMaxPieces = 120;
// Timeout for requests that transfer a megabyte or delete a hundred thousand keys.
constexpr std::int64_t kLongAttemptMs = 5000;

struct Manifest {
  std::uint64_t seq = 0;
  std::string id;
  std::size_t pieces = 0;
  std::string digest;
};

std::string serialize(const Manifest& manifest) {
  return std::to_string(manifest.seq) + " " + manifest.id + " " + std::to_string(manifest.pieces) + " " +
         manifest.digest;
}

std::optional<Manifest> parse_manifest(const std::string& text) {
  std::istringstream words(text);
  Manifest manifest;
  const bool is_whole =
      static_cast<bool>(words >> manifest.seq >> manifest.id >> manifest.pieces >> manifest.digest);
  if (!is_whole || manifest.pieces > kMaxPieces) return std::nullopt;
  return manifest;
}

}  // namespace

// Writes a snapshot's chunks one by one, then commits the manifest and the related keys in one transaction.
class EtcdStore::SnapshotWriter {
 public:
  // Extra conditions (`compare`) and writes (`changes`) for the etcd transaction that commits the snapshot.
  // They differ between compacting a log and initializing an empty one.
  struct CommitSpec {
    std::vector<std::string> compare;
    std::vector<std::string> changes;
  };
  // `done` receives true if the snapshot was committed, and false if a condition of the commit, such as those
  // in `place`, failed.
  SnapshotWriter(EtcdStore& store, LogSnapshot base, CommitSpec place, Done<bool> done)
      : store_(store), base_(std::move(base)), place_(std::move(place)), done_(std::move(done)) {
    manifest_ = {base_.seq, etcd::format_zero_padded_number(base_.seq) + "-" + std::to_string(random_u64()),
                 (base_.state.size() + kPieceBytes - 1) / kPieceBytes, sha256_hex(base_.state)};
  }

  static void begin(const std::shared_ptr<SnapshotWriter>& self) {
    if (self->manifest_.pieces > kMaxPieces)
      return self->done_(
          fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "the state is too large for etcd"));
    put_piece(self, 0);
  }
  // Returns the transaction that deletes the chunks of a failed snapshot. It does nothing if the snapshot was
  // in fact committed and only the response was lost.
  std::string rollback_transaction() const {
    const std::string own = store_.prefixed_key("base/") + manifest_.id + "/";
    return etcd::make_transaction_request_body(
        {etcd::make_value_equals_condition(store_.prefixed_key("base"), serialize(manifest_))}, {},
        {etcd::make_delete_range_operation(own, etcd::prefix_range_end(own))});
  }
  // Returns the transaction that deletes obsolete data: all other snapshots' chunks, and the log entries that
  // this snapshot covers. The transaction does nothing unless this snapshot is still the current one. If this
  // node is delayed, another may have written a newer snapshot, whose chunks must survive.
  std::string cleanup_transaction() const {
    const std::string own = store_.prefixed_key("base/") + manifest_.id + "/";
    return etcd::make_transaction_request_body(
        {etcd::make_value_equals_condition(store_.prefixed_key("base"), serialize(manifest_))},
        {etcd::make_delete_range_operation(store_.prefixed_key("base/"), own),
         etcd::make_delete_range_operation(etcd::prefix_range_end(own),
                                           etcd::prefix_range_end(store_.prefixed_key("base/"))),
         etcd::make_delete_range_operation(store_.log_entry_key(0),
                                           store_.log_entry_key(manifest_.seq + 1))});
  }

 private:
  std::string piece_key(std::size_t i) const {
    return store_.prefixed_key("base/") + manifest_.id + "/" + etcd::format_zero_padded_number(i);
  }
  static void put_piece(const std::shared_ptr<SnapshotWriter>& self, std::size_t i) {
    if (i == self->manifest_.pieces) return put_manifest(self);
    const std::string piece = self->base_.state.substr(i * kPieceBytes, kPieceBytes);
    self->store_.run_transaction(
        etcd::make_transaction_request_body({}, {etcd::make_put_operation(self->piece_key(i), piece)}),
        kLongAttemptMs, [self, i](Result<etcd::TransactionResponse> answer) {
          if (!answer) return self->done_(Failure(answer.error()));
          put_piece(self, i + 1);
        });
  }
  // Commits the snapshot's manifest, provided that all its chunks still exist. Another node's cleanup may
  // have deleted them as obsolete.
  static void put_manifest(const std::shared_ptr<SnapshotWriter>& self) {
    EtcdStore& store = self->store_;
    std::vector<std::string> compare = self->place_.compare;
    for (std::size_t i = 0; i < self->manifest_.pieces; ++i)
      compare.push_back(etcd::make_key_present_condition(self->piece_key(i)));
    std::vector<std::string> changes = self->place_.changes;
    changes.push_back(etcd::make_put_operation(store.prefixed_key("base"), serialize(self->manifest_)));
    changes.push_back(
        etcd::make_put_operation(store.prefixed_key("first"), std::to_string(self->base_.seq + 1)));
    // If an attempt succeeded but its response was lost, the retry finds our own manifest.
    store.run_transaction(etcd::make_transaction_request_body(
                              compare, changes, {etcd::make_get_operation(store.prefixed_key("base"))}),
                          [self](Result<etcd::TransactionResponse> answer) {
                            if (!answer) return self->done_(Failure(answer.error()));
                            const bool is_ours = !answer->succeeded && !answer->results.empty() &&
                                                 !answer->results[0].empty() &&
                                                 answer->results[0][0].value == serialize(self->manifest_);
                            self->done_(answer->succeeded || is_ours);
                          });
  }

  EtcdStore& store_;
  const LogSnapshot base_;
  const CommitSpec place_;
  const Done<bool> done_;
  Manifest manifest_;
};

void EtcdStore::compact(LogSnapshot base, Done<void> done) {
  read_log_head(ReadConsistency::kLatest, [this, base = std::move(base),
                                           done = std::move(done)](Result<LogHead> head) mutable {
    if (!head) return done(Failure(head.error()));
    if (base.seq < head->first || base.seq > head->seq) return done({});
    SnapshotWriter::CommitSpec place;
    place.compare.push_back(head->first == 1 ? etcd::make_key_absent_condition(prefixed_key("first"))
                                             : etcd::make_value_equals_condition(
                                                   prefixed_key("first"), std::to_string(head->first)));
    // The cleanup and rollback transactions, for the completion callback. The callback cannot get them from
    // the SnapshotWriter: the writer owns the callback, so capturing it would create a shared_ptr cycle.
    struct Remains {
      std::string when_done, when_not;
    };
    auto remains = std::make_shared<Remains>();
    const auto writing = std::make_shared<SnapshotWriter>(
        *this, std::move(base), std::move(place), [this, remains, done](const Result<bool>& written) {
          // If another node committed its snapshot first, report success anyway: its snapshot is at least as
          // recent as ours.
          const bool is_base = written && *written;
          Result<void> result;
          if (!written) result = Failure(written.error());
          // Ignore cleanup failures: leftovers are never read, and the next compaction deletes them.
          run_transaction(is_base ? remains->when_done : remains->when_not, kLongAttemptMs,
                          [done, result](const Result<etcd::TransactionResponse>&) { done(result); });
        });
    *remains = {writing->cleanup_transaction(), writing->rollback_transaction()};
    SnapshotWriter::begin(writing);
  });
}

void EtcdStore::initialize_for_import(std::optional<LogSnapshot> base, std::uint64_t epoch,
                                      Done<LogHead> done) {
  const LogHead to = base ? LogHead{base->seq, epoch, base->seq + 1} : LogHead{0, epoch, 1};
  const auto finish = [to, done](Result<bool> written) {
    if (!written) return done(Failure(written.error()));
    if (!*written)
      return done(fail(ErrorCode::kRefused, ErrorSource::kOperator, "the log in etcd is not empty"));
    done(to);
  };
  SnapshotWriter::CommitSpec place;
  place.compare = {etcd::make_key_absent_condition(prefixed_key("head")),
                   etcd::make_key_absent_condition(prefixed_key("first"))};
  // The "head" key stores the log's last sequence number and epoch. Do not write it if both are 0, because
  // make_log_head_unchanged_condition() expects the key to be absent then.
  if (to != LogHead())
    place.changes = {etcd::make_put_operation(prefixed_key("head"), format_head_value(to.seq, to.epoch))};
  if (base)
    return SnapshotWriter::begin(std::make_shared<SnapshotWriter>(*this, *std::move(base), place, finish));
  run_transaction(etcd::make_transaction_request_body(place.compare, place.changes,
                                                      {etcd::make_get_operation(prefixed_key("head"))}),
                  [finish, to](Result<etcd::TransactionResponse> answer) {
                    if (!answer) return finish(Failure(answer.error()));
                    // Count it as success if the "head" key already has the value that we meant to write. An
                    // earlier attempt then succeeded, and only its response was lost.
                    const bool is_ours = !answer->succeeded && !answer->results.empty() &&
                                         !answer->results[0].empty() &&
                                         answer->results[0][0].value == format_head_value(to.seq, to.epoch);
                    finish(answer->succeeded || is_ours);
                  });
}

// Reads the snapshot's manifest and then its chunks. A missing chunk means that there is a newer manifest, so
// the read restarts.
class EtcdStore::SnapshotReader {
 public:
  SnapshotReader(EtcdStore& store, bool is_local, Done<std::optional<LogSnapshot>> done)
      : store_(store), is_local_(is_local), done_(std::move(done)) {}

  static void begin(const std::shared_ptr<SnapshotReader>& self) {
    self->store_.run_transaction(
        etcd::make_transaction_request_body(
            {}, {etcd::make_get_operation(self->store_.prefixed_key("base"), self->is_local_)}),
        [self](Result<etcd::TransactionResponse> answer) {
          if (!answer) return self->done_(Failure(answer.error()));
          if (answer->results.size() != 1 || answer->results[0].empty())
            return self->done_(std::optional<LogSnapshot>());
          const auto manifest = parse_manifest(answer->results[0][0].value);
          if (!manifest) return self->fail_with("the description of its base is malformed");
          self->manifest_ = *manifest;
          self->state_.clear();
          get_piece(self, 0);
        });
  }

 private:
  static constexpr int kMaxTries = 4;

  static void get_piece(const std::shared_ptr<SnapshotReader>& self, std::size_t i) {
    if (i == self->manifest_.pieces) return self->finish();
    const std::string piece =
        self->store_.prefixed_key("base/") + self->manifest_.id + "/" + etcd::format_zero_padded_number(i);
    self->store_.run_transaction(
        etcd::make_transaction_request_body({}, {etcd::make_get_operation(piece, self->is_local_)}),
        kLongAttemptMs, [self, i](Result<etcd::TransactionResponse> answer) {
          if (!answer) return self->done_(Failure(answer.error()));
          if (answer->results.size() != 1 || answer->results[0].empty()) {
            if (++self->tries_ < kMaxTries) return begin(self);
            return self->fail_with("a piece of its base is missing");
          }
          self->state_ += answer->results[0][0].value;
          get_piece(self, i + 1);
        });
  }
  void finish() {
    if (sha256_hex(state_) != manifest_.digest) return fail_with("the checksum of its base is wrong");
    done_(std::optional<LogSnapshot>(LogSnapshot{manifest_.seq, std::move(state_)}));
  }
  void fail_with(std::string_view what) {
    done_(fail(ErrorCode::kIo, ErrorSource::kOperator, "the log in etcd is damaged: " + std::string(what)));
  }

  EtcdStore& store_;
  const bool is_local_;
  const Done<std::optional<LogSnapshot>> done_;
  Manifest manifest_;
  std::string state_;
  int tries_ = 0;
};

void EtcdStore::load_snapshot(ReadConsistency freshness, Done<std::optional<LogSnapshot>> done) {
  SnapshotReader::begin(
      std::make_shared<SnapshotReader>(*this, freshness == ReadConsistency::kLocal, std::move(done)));
}

}  // namespace meridian::control
