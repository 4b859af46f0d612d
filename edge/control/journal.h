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

// The journal in which an edge stores the events of its control plane: one file of checksummed records. Many
// records are appended with one write and one fsync. For a snapshot, or when the file has grown too large, a
// new file replaces it by a rename. When an append or a replacement returns without an error, its data
// survives a crash.
//
// After a failed fsync it is unknown which pages the kernel has dropped (Rebello et al., "Can Applications
// Recover from fsync Failures?", ATC 2020). The next append therefore writes the whole file again instead of
// repeating the fsync.
//
// Blocking, one thread at a time.
class Journal {
 public:
  enum class Kind : std::uint8_t {
    kFloor = 1,  // {"era":E,"floor":N,"forgotten":N}: some purges up to the floor are missing
    kMember,     // {"name":"config","value":{...}}: a snapshot section other than purges
    kChange,     // a non-purge delta since the last snapshot
    kPurge,      // {"seq":N,"purge":{...}}: one retained purge
    kPosition,   // a heartbeat event that records the log position reached by the preceding records
    kDelta,      // the next delta event in sequence
    kSuspect,    // {}: marks that unknown purges are missing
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

  explicit Journal(ssd::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  // Opens the journal, or creates it, and passes its records to `on_record`.
  [[nodiscard]] Result<Integrity> open(const RecordCallback& on_record);
  // Rewrites the data that open() has read. After a failed fsync in an earlier process, the page cache may
  // hold data that is not on disk and that no later fsync would write.
  [[nodiscard]] Result<void> rewrite_to_disk();
  bool is_open() const { return file_ != nullptr; }
  void close() { file_.reset(); }

  [[nodiscard]] Result<void> append(std::span<const Record> records);
  // Atomically replaces the whole journal with these records.
  [[nodiscard]] Result<void> replace(std::span<const Record> records);
  // Rereads the journal and passes each record to `on_record`.
  [[nodiscard]] Result<Integrity> read(const RecordCallback& on_record) const;

  std::uint64_t bytes() const { return end_; }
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
