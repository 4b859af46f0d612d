#include "lib/coding/stream_encoder.h"

#include <brotli/encode.h>
#include <zlib.h>
#include <zstd.h>

#include <array>

#include "lib/base/check.h"
#include "lib/coding/brotli_allocator.h"

namespace meridian::coding {
namespace {

// log2 of the compression window (128 KiB). Larger windows gain little, and every active stream allocates its
// own.
constexpr int kStreamWindowLog = 17;
constexpr std::size_t kOutputBytes = std::size_t{16} << 10U;

class GzipStream final : public StreamEncoder {
 public:
  ~GzipStream() override {
    if (is_open_) ::deflateEnd(&stream_);
  }
  bool begin_body() override {
    constexpr int kLevel = 4;
    constexpr int kWithGzipHeader = 15 + 16;
    constexpr int kMemoryLevel = 8;
    if (is_open_) return ::deflateReset(&stream_) == Z_OK;
    is_open_ = ::deflateInit2(&stream_, kLevel, Z_DEFLATED, kWithGzipHeader, kMemoryLevel,
                              Z_DEFAULT_STRATEGY) == Z_OK;
    return is_open_;
  }
  bool write(std::string_view plain, bool is_last, std::string& to) override {
    const int flush = is_last ? Z_FINISH : Z_SYNC_FLUSH;
    // The const_cast is safe because zlib does not modify its input.
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
    stream_.avail_in = static_cast<uInt>(plain.size());
    std::array<char, kOutputBytes> out;
    do {
      stream_.next_out = reinterpret_cast<Bytef*>(out.data());
      stream_.avail_out = kOutputBytes;
      if (::deflate(&stream_, flush) == Z_STREAM_ERROR) return false;
      to.append(out.data(), out.size() - stream_.avail_out);
    } while (stream_.avail_out == 0);
    return true;
  }

 private:
  z_stream stream_{};
  bool is_open_ = false;
};

class BrotliStream final : public StreamEncoder {
 public:
  ~BrotliStream() override { BrotliEncoderDestroyInstance(state_); }
  bool begin_body() override {
    constexpr std::uint32_t kLevel = 4;
    BrotliEncoderDestroyInstance(state_);
    state_ = BrotliEncoderCreateInstance(BrotliAllocator::allocate, BrotliAllocator::deallocate, &memory_);
    if (state_ == nullptr) return false;
    BrotliEncoderSetParameter(state_, BROTLI_PARAM_QUALITY, kLevel);
    BrotliEncoderSetParameter(state_, BROTLI_PARAM_LGWIN, kStreamWindowLog);
    return true;
  }
  bool write(std::string_view plain, bool is_last, std::string& to) override {
    const BrotliEncoderOperation operation = is_last ? BROTLI_OPERATION_FINISH : BROTLI_OPERATION_FLUSH;
    const auto* in = reinterpret_cast<const std::uint8_t*>(plain.data());
    std::size_t in_bytes = plain.size();
    // Loop until no output remains: brotli starts a flush only after the previous block's output has been
    // consumed.
    for (std::size_t out_bytes = 1; in_bytes > 0 || out_bytes > 0;) {
      out_bytes = 0;
      if (BrotliEncoderCompressStream(state_, operation, &in_bytes, &in, &out_bytes, nullptr, nullptr) ==
          BROTLI_FALSE)
        return false;
      const std::uint8_t* const out = BrotliEncoderTakeOutput(state_, &out_bytes);
      if (out_bytes > 0) to.append(reinterpret_cast<const char*>(out), out_bytes);
    }
    return true;
  }

 private:
  BrotliAllocator memory_{std::size_t{3} << 19U};
  BrotliEncoderState* state_ = nullptr;
};

class ZstdStream final : public StreamEncoder {
 public:
  ~ZstdStream() override { ZSTD_freeCCtx(state_); }
  bool begin_body() override {
    if (state_ != nullptr) return ZSTD_isError(ZSTD_CCtx_reset(state_, ZSTD_reset_session_only)) == 0;
    state_ = ZSTD_createCCtx();
    if (state_ == nullptr) return false;
    ZSTD_CCtx_setParameter(state_, ZSTD_c_compressionLevel, 3);
    ZSTD_CCtx_setParameter(state_, ZSTD_c_checksumFlag, 1);
    ZSTD_CCtx_setParameter(state_, ZSTD_c_windowLog, kStreamWindowLog);
    ZSTD_CCtx_setParameter(state_, ZSTD_c_hashLog, kStreamWindowLog - 2);
    ZSTD_CCtx_setParameter(state_, ZSTD_c_chainLog, kStreamWindowLog - 2);
    return true;
  }
  bool write(std::string_view plain, bool is_last, std::string& to) override {
    const ZSTD_EndDirective end = is_last ? ZSTD_e_end : ZSTD_e_flush;
    ZSTD_inBuffer in{plain.data(), plain.size(), 0};
    std::array<char, kOutputBytes> buffer;
    for (;;) {
      ZSTD_outBuffer out{buffer.data(), buffer.size(), 0};
      const std::size_t left = ZSTD_compressStream2(state_, &out, &in, end);
      if (ZSTD_isError(left) != 0) return false;
      to.append(buffer.data(), out.pos);
      if (left == 0) return true;
    }
  }

 private:
  ZSTD_CCtx* state_ = nullptr;
};

}  // namespace

std::unique_ptr<StreamEncoder> StreamEncoder::create(Coding coding) {
  if (coding == Coding::kGzip) return std::make_unique<GzipStream>();
  if (coding == Coding::kBrotli) return std::make_unique<BrotliStream>();
  CHECK(coding == Coding::kZstd);
  return std::make_unique<ZstdStream>();
}

}  // namespace meridian::coding
