#include "lib/coding/body_codec.h"

#include <brotli/decode.h>
#include <brotli/encode.h>
#include <libdeflate.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <bit>

#include "lib/base/digest.h"
#include "lib/coding/brotli_allocator.h"

namespace meridian::coding {
namespace {

// Largest body that is compressed at the highest level. Larger bodies would take many seconds.
constexpr std::size_t kMaxForHighestLevel = std::size_t{1} << 20U;
// Browsers refuse a zstd window above 8 MiB (RFC 9659; RFC 9842 section 5).
constexpr int kMaxZstdWindowLog = 23;
// The dcz magic number: the header of a 32-byte skippable zstd frame (RFC 9842 section 5).
constexpr std::string_view kDeltaMagic("\x5e\x2a\x4d\x18\x20\x00\x00\x00", 8);

struct Levels {
  int fast, best, best_of_large;
  int of(CompressionEffort effort, std::size_t bytes) const {
    return effort == CompressionEffort::kFast ? fast : bytes <= kMaxForHighestLevel ? best : best_of_large;
  }
};
constexpr Levels kGzipLevels = {6, 12, 9};
constexpr Levels kBrotliLevels = {5, 11, 9};
constexpr Levels kZstdLevels = {6, 19, 12};
constexpr Levels kDeltaLevels = {9, 19, 12};

// Returns log2 of the smallest window that covers `bytes`, which saves encoder and decoder memory.
int window_log(std::size_t bytes, int min_log, int max_log) {
  return std::clamp(static_cast<int>(std::bit_width(bytes + 16)), min_log, max_log);
}

}  // namespace

template <auto kFree>
struct FreedBy {
  void operator()(auto* state) const { kFree(state); }
};

struct BodyCodec::LibraryContexts {
  std::optional<std::string> gzip(int level, std::string_view plain);
  std::optional<std::string> brotli(int level, std::string_view plain);
  // Appends a zstd frame to `coded` and returns the result.
  std::optional<std::string> zstd(int level, std::string_view plain, std::string_view dictionary,
                                  std::string coded);

  using Deflater = std::unique_ptr<libdeflate_compressor, FreedBy<libdeflate_free_compressor>>;
  std::array<Deflater, 13> deflaters;  // gzip compressors, indexed by compression level
  std::unique_ptr<libdeflate_decompressor, FreedBy<libdeflate_free_decompressor>> inflater;
  std::unique_ptr<ZSTD_CCtx, FreedBy<ZSTD_freeCCtx>> zstd_encoder;
  std::unique_ptr<ZSTD_DCtx, FreedBy<ZSTD_freeDCtx>> zstd_decoder;
  BrotliAllocator brotli_memory{std::size_t{16} << 20U};
};

std::optional<std::string> BodyCodec::LibraryContexts::gzip(int level, std::string_view plain) {
  Deflater& deflater = deflaters[static_cast<std::size_t>(level)];
  if (!deflater) deflater.reset(libdeflate_alloc_compressor(level));
  if (!deflater) return std::nullopt;
  std::string coded(libdeflate_gzip_compress_bound(deflater.get(), plain.size()), '\0');
  coded.resize(
      libdeflate_gzip_compress(deflater.get(), plain.data(), plain.size(), coded.data(), coded.size()));
  if (coded.empty()) return std::nullopt;
  return coded;
}

std::optional<std::string> BodyCodec::LibraryContexts::brotli(int level, std::string_view plain) {
  const std::unique_ptr<BrotliEncoderState, FreedBy<BrotliEncoderDestroyInstance>> encoder(
      BrotliEncoderCreateInstance(BrotliAllocator::allocate, BrotliAllocator::deallocate, &brotli_memory));
  if (!encoder) return std::nullopt;
  const auto set = [&](BrotliEncoderParameter what, auto value) {
    BrotliEncoderSetParameter(encoder.get(), what, static_cast<std::uint32_t>(value));
  };
  set(BROTLI_PARAM_QUALITY, level);
  // Use a window of at least 17 bits, because brotli has a slower match finder for smaller windows.
  set(BROTLI_PARAM_LGWIN, window_log(plain.size(), 17, BROTLI_DEFAULT_WINDOW));
  set(BROTLI_PARAM_SIZE_HINT, plain.size());
  std::string coded;
  const auto* in = reinterpret_cast<const std::uint8_t*>(plain.data());
  std::size_t in_bytes = plain.size();
  while (BrotliEncoderIsFinished(encoder.get()) == BROTLI_FALSE) {
    std::size_t out_bytes = 0;
    if (BrotliEncoderCompressStream(encoder.get(), BROTLI_OPERATION_FINISH, &in_bytes, &in, &out_bytes,
                                    nullptr, nullptr) == BROTLI_FALSE)
      return std::nullopt;
    const std::uint8_t* const out = BrotliEncoderTakeOutput(encoder.get(), &out_bytes);
    if (out_bytes > 0) coded.append(reinterpret_cast<const char*>(out), out_bytes);
  }
  return coded;
}

std::optional<std::string> BodyCodec::LibraryContexts::zstd(int level, std::string_view plain,
                                                            std::string_view dictionary, std::string coded) {
  if (!zstd_encoder) zstd_encoder.reset(ZSTD_createCCtx());
  ZSTD_CCtx* const encoder = zstd_encoder.get();
  if (encoder == nullptr) return std::nullopt;
  ZSTD_CCtx_reset(encoder, ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(encoder, ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(encoder, ZSTD_c_checksumFlag, 1);
  ZSTD_CCtx_setParameter(encoder, ZSTD_c_windowLog,
                         window_log(dictionary.size() + plain.size(), 10, kMaxZstdWindowLog));
  if (!dictionary.empty()) {
    // Without long-distance matching, zstd would miss matches at the start of a large dictionary.
    if (dictionary.size() > kMaxForHighestLevel)
      ZSTD_CCtx_setParameter(encoder, ZSTD_c_enableLongDistanceMatching, 1);
    ZSTD_CCtx_refPrefix(encoder, dictionary.data(), dictionary.size());
  }
  const std::size_t begin = coded.size();
  coded.resize(begin + ZSTD_compressBound(plain.size()));
  const std::size_t bytes =
      ZSTD_compress2(encoder, coded.data() + begin, coded.size() - begin, plain.data(), plain.size());
  if (ZSTD_isError(bytes) != 0) return std::nullopt;
  coded.resize(begin + bytes);
  return coded;
}

BodyCodec::BodyCodec() : contexts_(std::make_unique<LibraryContexts>()) {}
BodyCodec::~BodyCodec() = default;

std::optional<std::string> BodyCodec::encode(Coding coding, CompressionEffort effort,
                                             std::string_view plain) {
  if (coding == Coding::kGzip) return contexts_->gzip(kGzipLevels.of(effort, plain.size()), plain);
  if (coding == Coding::kBrotli) return contexts_->brotli(kBrotliLevels.of(effort, plain.size()), plain);
  if (coding == Coding::kZstd) return contexts_->zstd(kZstdLevels.of(effort, plain.size()), plain, {}, {});
  return std::nullopt;
}

std::optional<std::string> BodyCodec::encode_delta(CompressionEffort effort, std::string_view plain,
                                                   std::string_view dictionary) {
  return contexts_->zstd(kDeltaLevels.of(effort, plain.size()), plain, dictionary,
                         std::string(kDeltaMagic).append(sha256(dictionary)));
}

std::optional<std::string> BodyCodec::decode(Coding coding, std::string_view coded, std::size_t plain_bytes) {
  std::string plain(plain_bytes, '\0');
  std::size_t bytes = plain_bytes;
  bool is_decoded = false;
  if (coding == Coding::kGzip) {
    if (!contexts_->inflater) contexts_->inflater.reset(libdeflate_alloc_decompressor());
    is_decoded = contexts_->inflater &&
                 libdeflate_gzip_decompress(contexts_->inflater.get(), coded.data(), coded.size(),
                                            plain.data(), plain.size(), &bytes) == LIBDEFLATE_SUCCESS;
  } else if (coding == Coding::kBrotli) {
    is_decoded = BrotliDecoderDecompress(coded.size(), reinterpret_cast<const std::uint8_t*>(coded.data()),
                                         &bytes, reinterpret_cast<std::uint8_t*>(plain.data())) ==
                 BROTLI_DECODER_RESULT_SUCCESS;
  } else if (coding == Coding::kZstd) {
    if (!contexts_->zstd_decoder) contexts_->zstd_decoder.reset(ZSTD_createDCtx());
    if (!contexts_->zstd_decoder) return std::nullopt;
    bytes = ZSTD_decompressDCtx(contexts_->zstd_decoder.get(), plain.data(), plain.size(), coded.data(),
                                coded.size());
    is_decoded = ZSTD_isError(bytes) == 0;
  }
  if (!is_decoded || bytes != plain_bytes) return std::nullopt;
  return plain;
}

}  // namespace meridian::coding
