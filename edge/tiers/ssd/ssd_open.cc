#include <algorithm>
#include <bit>
#include <utility>

#include "edge/tiers/ssd/recovery.h"
#include "edge/tiers/ssd/ssd_tier.h"
#include "lib/base/processors.h"

// Opens the SSD tier: creates or checks the cache file and its layout, and recovers its content.
namespace meridian {
namespace {

using ssd::kPageBytes;

constexpr std::uint64_t kMinSegment = 1 << 20;
constexpr std::uint64_t kMaxSegment = 256 << 20;
constexpr std::uint64_t kUsualSegments = 4096;
constexpr std::uint64_t kFewestSegments = 8;
constexpr std::uint64_t kDefaultMinSegment = 16 << 20;
// Bytes added to the chunk size to size a write batch (the buffer for one disk write). A batch must fit the
// largest record plus the header page of a log segment.
constexpr std::uint64_t kBatchOverheadBytes = 112 << 10;
constexpr std::uint64_t kMinBatch = 1 << 20;
constexpr std::uint64_t kMaxBytesPerTable = 4 << 20;
constexpr unsigned kFewestTableBits = 4;
constexpr unsigned kMaxTableBits = 14;

Failure invalid(const std::string& what) { return fail(ErrorCode::kInvalid, ErrorSource::kOperator, what); }

std::uint64_t segment_bytes_for(const SsdOptions& options) {
  if (options.segment_bytes != 0) return options.segment_bytes;
  const std::uint64_t usual = std::bit_ceil(options.size_bytes / kUsualSegments);
  const std::uint64_t max_bytes =
      std::bit_floor(std::max(options.size_bytes / (2 * kFewestSegments), kMinSegment));
  return std::min(std::clamp(usual, kDefaultMinSegment, kMaxSegment), max_bytes);
}

Result<ssd::FileLayout> layout_from_options(const SsdOptions& options) {
  ssd::FileLayout layout;
  layout.segment_bytes = segment_bytes_for(options);
  layout.chunk_bytes = options.chunk_bytes;
  if (layout.segment_bytes % kPageBytes != 0 || layout.segment_bytes < kMinSegment ||
      layout.segment_bytes > kMaxSegment) {
    return invalid("a segment must have between 1MiB and 256MiB, in whole pages");
  }
  if (layout.chunk_bytes % kPageBytes != 0 || layout.chunk_bytes < kPageBytes ||
      layout.chunk_bytes > kMinBatch) {
    return invalid("a chunk must have between 4KiB and 1MiB, in whole pages");
  }
  const std::uint64_t count =
      options.size_bytes < ssd::FileLayout::kFirstSegment
          ? 0
          : (options.size_bytes - ssd::FileLayout::kFirstSegment) / layout.segment_bytes;
  if (count < kFewestSegments)
    return invalid("the SSD tier is too small: it needs room for 8 segments, at least 9MiB");
  if (options.size_bytes > ssd::RecordLocation::kMaxBytes)
    return invalid("the SSD tier can have at most 16TiB");
  layout.segment_count = static_cast<std::uint32_t>(count);
  return layout;
}

std::optional<ssd::FileLayout> load_layout(const ssd::DiskFile& file) {
  const Ref<ssd::AlignedBuffer> page = ssd::AlignedBuffer::allocate(kPageBytes);
  for (const std::uint64_t copy : {std::uint64_t{0}, kPageBytes}) {
    const ssd::ReadResult read = file.read(copy, page->data(), kPageBytes);
    if (read.error != 0 || read.bytes != kPageBytes) continue;
    if (const auto layout = ssd::read_file_layout({page->data(), kPageBytes})) return layout;
  }
  return std::nullopt;
}

int store_layout(ssd::DiskFile& file, const ssd::FileLayout& layout) {
  const Ref<ssd::AlignedBuffer> page = ssd::AlignedBuffer::allocate(kPageBytes);
  ssd::write_file_layout(layout, page->data());
  for (const std::uint64_t copy : {std::uint64_t{0}, kPageBytes}) {
    // Write and sync one copy at a time, so that a crash leaves at least one intact.
    if (const int error = file.write(copy, page->data(), kPageBytes)) return error;
    if (const int error = file.sync()) return error;
  }
  return 0;
}

// Returns the layout to use, writing it to the file if it changed. If only the segment count differs, the
// file keeps its identity and its content stays valid.
Result<ssd::FileLayout> load_or_create_layout(ssd::DiskFile& file, ssd::FileLayout wanted, bool start_empty) {
  const auto found = start_empty ? std::nullopt : load_layout(file);
  const bool same =
      found && found->segment_bytes == wanted.segment_bytes && found->chunk_bytes == wanted.chunk_bytes;
  wanted.identity = same ? found->identity : random_u64();
  if (same && (found->segment_count == wanted.segment_count || !file.is_writable())) {
    if (!file.is_writable()) wanted.segment_count = std::min(wanted.segment_count, found->segment_count);
    return wanted;
  }
  if (!file.is_writable()) {
    return fail(ErrorCode::kUnavailable, ErrorSource::kEdge, "the disk is read-only and has no cache file");
  }
  if (store_layout(file, wanted) != 0) {
    return fail(ErrorCode::kIo, ErrorSource::kEdge, "cannot write to the cache file");
  }
  return wanted;
}

// Returns the file's layout if it matches `wanted`. Never modifies the file.
Result<ssd::FileLayout> load_matching_layout(const ssd::DiskFile& file, const ssd::FileLayout& wanted) {
  const auto found = load_layout(file);
  if (found && found->segment_bytes == wanted.segment_bytes && found->chunk_bytes == wanted.chunk_bytes &&
      found->segment_count == wanted.segment_count) {
    return *found;
  }
  return fail(ErrorCode::kUnavailable, ErrorSource::kEdge,
              "the cache file has another size or other chunks than configured");
}

// Creates the index, with its hash seeded by the file's secret random id. The seed must survive restarts.
// Suppose key B displaces a colliding key A, and B is then removed. With a different seed, recovery would see
// no collision and would bring back the outdated A.
std::unique_ptr<ssd::RecordIndex> make_index(const ssd::FileLayout& geometry) {
  const std::uint64_t tables = geometry.file_bytes() / kMaxBytesPerTable;
  const auto bits = static_cast<unsigned>(std::bit_width(tables));
  return std::make_unique<ssd::RecordIndex>(std::clamp(bits, kFewestTableBits, kMaxTableBits),
                                            geometry.identity);
}

unsigned recovery_threads(const SsdOptions& options) {
  if (options.recovery_threads != 0) return options.recovery_threads;
  return std::clamp(2 * available_processors(), 2U, 16U);
}

}  // namespace

Result<std::unique_ptr<SsdTier>> SsdTier::open(SsdOptions options) {
  Result<ssd::FileLayout> wanted = layout_from_options(options);
  if (!wanted) return Failure(std::move(wanted.error()));
  ssd::Keyring keyring;
  if (!options.key_file.empty()) {
    Result<ssd::Keyring> loaded = ssd::Keyring::load(options.key_file);
    if (!loaded) return Failure(std::move(loaded.error()));
    keyring = std::move(*loaded);
  }
  ssd::Disk& disk = options.disk != nullptr ? *options.disk : ssd::system_disk();
  auto file = disk.open(options.path + (options.temporary ? "/meridian.overflow" : "/meridian.cache"),
                        {.allocate_bytes = options.defer_writes ? 0 : wanted->file_bytes(),
                         .direct = true,
                         .truncate = options.temporary,
                         .exclusive = !options.temporary,
                         .temporary = options.temporary});
  if (!file) return Failure(std::move(file.error()));
  Result<ssd::FileLayout> geometry = options.defer_writes
                                         ? load_matching_layout(**file, *wanted)
                                         : load_or_create_layout(**file, *wanted, options.start_empty);
  if (!geometry) return Failure(std::move(geometry.error()));
  SsdOpenProgress* const progress = std::exchange(options.progress, nullptr);
  if (progress != nullptr) progress->is_recovering.store(true, std::memory_order_relaxed);
  const auto is_stopped = [progress] {
    return progress != nullptr && progress->stop.load(std::memory_order_relaxed);
  };
  auto index = make_index(*geometry);
  ssd::RecoveryResult recovered =
      ssd::recover_index(**file, *geometry, keyring, *index, recovery_threads(options), is_stopped);
  if (is_stopped()) return fail(ErrorCode::kCancelled, ErrorSource::kEdge, "cancelled");
  return std::unique_ptr<SsdTier>(new SsdTier(std::move(options), std::move(*file), *geometry,
                                              std::move(keyring), std::move(index), std::move(recovered)));
}

SsdTier::SsdTier(SsdOptions options, std::unique_ptr<ssd::DiskFile> file, const ssd::FileLayout& geometry,
                 ssd::Keyring keyring, std::unique_ptr<ssd::RecordIndex> index, ssd::RecoveryResult recovered)
    : options_(std::move(options)),
      clock_(options_.clock != nullptr ? *options_.clock : system_clock()),
      file_(std::move(file)),
      geometry_(geometry),
      keyring_(std::move(keyring)),
      max_object_bytes_(
          static_cast<std::uint64_t>(static_cast<double>(options_.size_bytes) * options_.max_object_share)),
      read_buffers_(ssd::BufferPool::create(options_.read_buffer_bytes, options_.read_buffer_bytes / 4)),
      health_(clock_, options_.read_timeout_ms),
      index_(std::move(index)),
      writes_deferred_(options_.defer_writes),
      admission_(std::move(options_.admission), options_.write_budget_bytes, clock_.mono_ms()) {
  if (!options_.reinsertion) options_.reinsertion = std::make_unique<ssd::HitCountReinsertion>();
  segments_ = std::make_unique<ssd::SegmentTable>(geometry_, recovered);
  shared_ = std::make_unique<ssd::SharedTierState>(*file_, geometry_, keyring_, *index_, *segments_,
                                                   counters_, health_);
  counters_.segments_distrusted = recovered.distrusted;
  next_fill_id_ = recovered.next_generation << 32U;
  if (!file_->is_writable()) {
    health_.forbid_writes("the file system is read-only");
    recovered.unsealed.clear();
    recovered.to_erase.clear();
  }
  ssd::SegmentLog::Limits limits;
  limits.batch_bytes = std::max(kMinBatch, geometry_.chunk_bytes + kBatchOverheadBytes);
  if (geometry_.segment_bytes < 4 * kMinBatch)
    limits.batch_bytes = geometry_.chunk_bytes + kBatchOverheadBytes;
  limits.buffer_bytes = std::max(options_.buffer_bytes, 4 * limits.batch_bytes);
  limits.write_after_ms = options_.write_after_ms;
  limits.free_segments = std::max<std::size_t>(3, geometry_.segment_count / 256);
  limits.defer_writes = options_.defer_writes;
  log_ = std::make_unique<ssd::SegmentLog>(*shared_, limits, std::move(recovered));
  if (!writes_deferred_) start_cleaner();
  // Create the thread pool even with io_uring: the kernel may refuse a ring to an individual worker.
  read_pool_ = std::make_unique<ssd::ReadThreadPool>(*file_, std::max(1U, options_.read_threads));
}

void SsdTier::start_cleaner() {
  cleaner_ = std::make_unique<ssd::SegmentCleaner>(
      *shared_, *log_,
      ssd::SegmentCleaner::Options{.policy = *options_.reinsertion,
                                   .is_dead = options_.is_purged,
                                   .scarcity = [this] { return used_budget_fraction(); },
                                   .charge = [this](std::uint64_t bytes) { charge_write_budget(bytes); }});
}

SsdTier::~SsdTier() {
  cleaner_.reset();
  log_.reset();
}

}  // namespace meridian
