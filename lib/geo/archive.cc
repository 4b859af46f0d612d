#include "lib/geo/archive.h"

#include <zlib.h>

#include <algorithm>
#include <charconv>

namespace meridian::geo {
namespace {

constexpr std::size_t kTarBlock = 512;
// Maximum gzip compression ratio, against decompression bombs. Real databases have a ratio of 2 to 20. Small
// files are exempt.
constexpr std::uint64_t kMaxExpansion = 100;
constexpr std::uint64_t kAlwaysAllowedBytes = 32 * 1024 * 1024;

Failure damaged_archive(const std::string& name, std::string_view expected) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              name + " is damaged: it is not " + std::string(expected));
}

Result<void> inflate_all(z_stream& stream, std::string_view rest, const std::string& name,
                         std::uint64_t limit, MemoryFile& to) {
  std::vector<char> piece(256 * 1024);
  std::uint64_t size = 0;
  while (true) {
    const auto offered = static_cast<uInt>(std::min(rest.size(), piece.size()));
    // The const_cast is safe because zlib does not modify its input.
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(rest.data()));
    stream.avail_in = offered;
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    const int status = ::inflate(&stream, Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END) return damaged_archive(name, "a complete gzip file");
    rest.remove_prefix(offered - stream.avail_in);
    const std::size_t produced = piece.size() - stream.avail_out;
    size += produced;
    if (size > limit) {
      return fail(ErrorCode::kTooLarge, ErrorSource::kOperator,
                  name + " expands to more than the limit of " + std::to_string(limit) + " bytes");
    }
    if (auto written = to.append({piece.data(), produced}); !written) return written;
    if (status != Z_STREAM_END) continue;
    if (!is_gzip(rest)) return {};
    ::inflateReset(&stream);
  }
}

// Returns a tar header field, which is NUL-terminated unless it fills its full width.
std::string_view tar_field(std::string_view header, std::size_t begin, std::size_t size) {
  const std::string_view field = header.substr(begin, size);
  return field.substr(0, field.find('\0'));
}

}  // namespace

bool is_gzip(std::string_view bytes) { return bytes.starts_with("\x1f\x8b\x08"); }

Result<MemoryFile> gunzip(std::string_view bytes, const std::string& name, std::uint64_t max_bytes) {
  constexpr int kGzipWindowBits = 15 + 16;
  Result<MemoryFile> plain = MemoryFile::create();
  if (!plain) return plain;
  z_stream stream{};
  if (::inflateInit2(&stream, kGzipWindowBits) != Z_OK)
    return fail(ErrorCode::kIo, ErrorSource::kOperator, "cannot decompress " + name + ": out of memory");
  const std::uint64_t plausible = std::max<std::uint64_t>(kAlwaysAllowedBytes, kMaxExpansion * bytes.size());
  const Result<void> inflated = inflate_all(stream, bytes, name, std::min(max_bytes, plausible), *plain);
  ::inflateEnd(&stream);
  if (!inflated) return Failure(inflated.error());
  return plain;
}

bool is_tar(std::string_view bytes) {
  return bytes.size() >= kTarBlock && bytes.substr(257, 5) == "ustar" &&
         bytes.substr(0, kTarBlock).find('\0') != std::string_view::npos;
}

Result<std::vector<TarEntry>> list_tar_entries(std::string_view archive, const std::string& name) {
  std::vector<TarEntry> entries;
  while (archive.size() >= kTarBlock && archive[0] != '\0') {
    const std::string_view header = archive.substr(0, kTarBlock);
    archive.remove_prefix(kTarBlock);
    std::string_view digits = tar_field(header, 124, 12);
    digits.remove_prefix(std::min(digits.find_first_not_of(' '), digits.size()));
    std::size_t size = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), size, 8);
    if (read.ec != std::errc() || size > archive.size()) return damaged_archive(name, "a tar archive");
    const std::string_view path = tar_field(header, 0, 100);
    const bool is_file = header[156] == '0' || header[156] == '\0';
    if (is_file) entries.push_back({path.substr(path.rfind('/') + 1), archive.substr(0, size)});
    archive.remove_prefix(std::min((size + kTarBlock - 1) / kTarBlock * kTarBlock, archive.size()));
  }
  return entries;
}

}  // namespace meridian::geo
