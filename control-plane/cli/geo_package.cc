#include "control-plane/cli/geo_package.h"

#include <zlib.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "control-plane/cli/output.h"
#include "lib/base/digest.h"

namespace meridian::cli {
namespace {

constexpr std::size_t kBlock = 512;  // of a tar archive

Result<std::string> decompressed(std::string_view bytes, std::size_t most_bytes) {
  constexpr int kGzip = 15 + 16;
  z_stream stream{};
  if (::inflateInit2(&stream, kGzip) != Z_OK) return wrong("cannot unpack the package: out of memory");
  // zlib only reads what it is given.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  std::string plain;
  std::vector<char> piece(256 * 1024);
  int status = Z_OK;
  while (status == Z_OK && plain.size() <= most_bytes) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    status = ::inflate(&stream, Z_NO_FLUSH);
    plain.append(piece.data(), piece.size() - stream.avail_out);
  }
  ::inflateEnd(&stream);
  if (plain.size() > most_bytes) return wrong("the package is larger than expected");
  if (status != Z_STREAM_END) return wrong("the package is damaged: it is not a complete gzip file");
  return plain;
}

// A field of a tar header, which ends at a NUL or at its own end.
std::string_view field_of(std::string_view header, std::size_t begin, std::size_t size) {
  const std::string_view field = header.substr(begin, size);
  return field.substr(0, field.find('\0'));
}

}  // namespace

bool has_integrity(std::string_view bytes, std::string_view integrity) {
  constexpr std::string_view kKind = "sha512-";
  return integrity.starts_with(kKind) && integrity.substr(kKind.size()) == base64(sha512(bytes));
}

Result<std::map<std::string, std::string>> unpack(std::string_view package, std::size_t most_bytes) {
  const Result<std::string> archive = decompressed(package, most_bytes);
  if (!archive) return Failure(archive.error());
  std::map<std::string, std::string> files;
  std::string_view rest = *archive;
  while (rest.size() >= kBlock && rest[0] != '\0') {
    const std::string_view header = rest.substr(0, kBlock);
    const std::string_view name = field_of(header, 0, 100);
    std::string_view size_text = field_of(header, 124, 12);
    size_text.remove_prefix(std::min(size_text.find_first_not_of(' '), size_text.size()));
    std::size_t size = 0;
    const auto read = std::from_chars(size_text.data(), size_text.data() + size_text.size(), size, 8);
    rest.remove_prefix(kBlock);
    if (read.ec != std::errc() || size > rest.size())
      return wrong("the package is damaged: it is not a tar archive");
    const bool is_file = header[156] == '0' || header[156] == '\0';
    if (is_file) files.emplace(name.substr(name.find('/') + 1), rest.substr(0, size));
    rest.remove_prefix(std::min((size + kBlock - 1) / kBlock * kBlock, rest.size()));
  }
  return files;
}

}  // namespace meridian::cli
