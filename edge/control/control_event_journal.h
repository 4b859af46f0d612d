#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "edge/tiers/ssd/disk.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The file in which an edge stores the events of its control plane, as checksummed records. Once an append or
// a replacement has succeeded, its data survives a crash.
//
// An append adds many records with one write and one fsync. A replacement renames a new file over the old
// one. It is used for a snapshot, and when the file has grown too large.
//
// After a failed fsync, the next append rewrites the whole file. Repeating the fsync is not enough, because
// it is unknown which pages the kernel has dropped (Rebello et al., "Can Applications Recover from fsync
// Failures?", ATC 2020).
//
// Blocking, one thread at a time.
class ControlEventJournal {
 public:
  enum class Kind : std::uint8_t {
    kFloor = 1,  // a PurgeFloorRecord: the sequence number up to which purges may be missing
    kMember,     // {"name":"config","value":{...}}: a snapshot section other than purges
    kChange,     // an event other than a purge, such as a configuration change, since the last snapshot
    kPurge,      // {"seq":N,"purge":{...}}: one retained purge

    // The position in the control plane's log that the journal has reached, encoded as a heartbeat event.
    kPosition,
    kDelta,    // the next delta event in sequence
    kSuspect,  // the journal was found damaged, so any purge may be missing; the payload is {}
  };
  struct Record {
    Kind kind;
    std::string text;  // JSON payload
  };
  enum class Integrity : std::uint8_t {
    kFresh,    // the file did not exist
    kIntact,   // the file is complete, as far as can be checked
    kDamaged,  // a record is damaged; the preceding records were read
  };
  using RecordCallback = std::function<void(Kind, std::string_view)>;

  explicit ControlEventJournal(ssd::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  // Opens the journal, or creates it, and passes its records to `on_record`.
  [[nodiscard]] Result<Integrity> open(const RecordCallback& on_record);
  // Rewrites the data that open() has read. After a failed fsync in an earlier process, the page cache may
  // hold data that is not on disk and that no later fsync would write.
  [[nodiscard]] Result<void> rewrite_to_disk();
  bool is_open() const { return file_ != nullptr; }
  void close() { file_.reset(); }

  [[nodiscard]] Result<void> append(std::span<const Record> records);
  // Atomically replaces the whole journal with these records.
  [[nodiscard]] Result<void> replace_all_records(std::span<const Record> records);
  // Rereads the journal and passes each record to `on_record`.
  [[nodiscard]] Result<Integrity> read(const RecordCallback& on_record) const;

  std::uint64_t size_bytes() const { return end_; }
  // Returns the bytes appended since the journal was opened or replaced.
  std::uint64_t appended_bytes() const { return appended_bytes_; }

  // Splits file content into records. Returns the length of the valid prefix in bytes.
  static std::size_t parse(std::string_view bytes, const RecordCallback& on_record);

 private:
  [[nodiscard]] Result<std::string> read_all() const;
  [[nodiscard]] Result<void> replace_file(std::string_view bytes);

  ssd::Disk& disk_;
  const std::string path_;
  std::unique_ptr<ssd::DiskFile> file_;
  std::uint64_t end_ = 0;  // end offset of the durable data
  std::uint64_t appended_bytes_ = 0;
  bool needs_rewrite_ = false;  // a write failed, so the next append must rewrite the file
};

}  // namespace meridian::edge
