#include <cstdio>
#include <fstream>

#include "docs/generate/pages.h"
#include "lib/base/bounded_file.h"

// meridian-docs --write ROOT | --check ROOT: writes the generated pages under ROOT, or reports which are out
// of date.
namespace {

std::string read_whole_file(const std::string& path) {
  constexpr std::size_t kMaxPageBytes = std::size_t{16} * 1024 * 1024;
  const meridian::Result<std::string> text = meridian::read_bounded_file(path, kMaxPageBytes);
  return text ? *text : std::string();
}

}  // namespace

int main(int argc, char** argv) {
  const std::string_view mode = argc == 3 ? argv[1] : "";
  if (mode != "--write" && mode != "--check") {
    std::fputs("usage: meridian-docs --write|--check ROOT\n", stderr);
    return 2;
  }
  int differing = 0;
  for (const meridian::docs::GeneratedPage& page : meridian::docs::generate_all_pages()) {
    const std::string path = std::string(argv[2]) + "/" + std::string(page.path);
    const std::string content = read_whole_file(path);
    const std::string wanted = page.merge_into_file(content);
    if (!wanted.empty() && content == wanted) continue;
    if (mode == "--write" && !wanted.empty() && std::ofstream(path, std::ios::binary) << wanted) {
      std::printf("wrote %s\n", path.c_str());
      continue;
    }
    std::fprintf(stderr, mode == "--write" ? "cannot write %s\n" : "%s is out of date\n", path.c_str());
    ++differing;
  }
  return differing == 0 ? 0 : 1;
}
