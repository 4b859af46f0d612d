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
    kFloor = 1,  // {"era":E,"floor":N,"forgotten":N}: some purges up to it are missing
    kMember,     // {"name":"config","value":{...}}: a member of a snapshot besides purges
    kChange,     // a delta of another kind than purges, since that snapshot
    kPurge,      // {"seq":N,"purge":{...}}
    kPosition,   // a heartbeat: the position after all records before it
    kDelta,      // a delta that follows
    kSuspect,    // {}: purges are missing, and it is unknown which
  };
  struct Record {
    Kind kind;
    std::string text;  // JSON
  };
  enum class Integrity : std::uint8_t {
    kFresh,    // the file did not exist
    kIntact,   // the file is complete, as far as can be checked
    kDamaged,  // a record is damaged; those before it were read
  };
  using RecordCallback = std::function<void(Kind, std::string_view)>;

  explicit Journal(ssd::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  // Opens the journal, or creates it, and passes its records to `take`.
  [[nodiscard]] Result<Integrity> open(const RecordCallback& on_record);
  // Writes again what open() has read. An earlier process may have had a failed fsync: then the page cache
  // has data that is not on disk, and no later fsync will write it.
  [[nodiscard]] Result<void> rewrite_to_disk();
  bool is_open() const { return file_ != nullptr; }
  void close() { file_.reset(); }

  [[nodiscard]] Result<void> append(std::span<const Record> records);
  // Replaces the whole content with these records, completely or not at all.
  [[nodiscard]] Result<void> replace(std::span<const Record> records);
  // Passes all records to `take` again.
  [[nodiscard]] Result<Integrity> read(const RecordCallback& on_record) const;

  std::uint64_t bytes() const { return end_; }
  // Bytes appended since the journal was opened or replaced.
  std::uint64_t appended_bytes() const { return appended_bytes_; }

  // Splits the content of a file into records; returns the number of bytes that are valid records.
  static std::size_t parse(std::string_view bytes, const RecordCallback& on_record);

 private:
  [[nodiscard]] Result<std::string> read_all() const;
  [[nodiscard]] Result<void> replace_file(std::string_view bytes);

  ssd::Disk& disk_;
  const std::string path_;
  std::unique_ptr<ssd::DiskFile> file_;
  std::uint64_t end_ = 0;  // of what is durable
  std::uint64_t appended_bytes_ = 0;
  bool needs_rewrite_ = false;  // an append has failed
};

}  // namespace meridian::edge
