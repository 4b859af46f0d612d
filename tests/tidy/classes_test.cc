#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <string>
#include <string_view>

#include "tests/tidy/rules.h"
#include "tests/tidy/sources.h"

// The limit on the length of a file also limits the size of a class, but only if the class has one source
// file.
namespace meridian::tidy {
namespace {

// Returns the class of the member function whose definition begins on this line, or "" if none begins there.
// A nested class is returned as "Outer::Inner". Relies on clang-format, which starts definitions in column 1.
std::string_view class_defined_on(std::string_view line) {
  if (line.empty() || std::isalpha(static_cast<unsigned char>(line.front())) == 0) return {};
  std::string_view name = line.substr(0, line.find('('));
  if (name.size() == line.size() || name.find(" = ") != name.npos) return {};
  name.remove_prefix(name.rfind(' ') + 1);
  const std::size_t separator = name.rfind("::");
  if (separator == name.npos || std::isupper(static_cast<unsigned char>(name.front())) == 0) return {};
  return name.substr(0, separator);
}

TEST(Tidy, RecognizesDefinitionsOfMemberFunctions) {
  EXPECT_EQ(class_defined_on("Result<std::string> Server::reload() {"), "Server");
  EXPECT_EQ(class_defined_on("const Site& Table::Row::at(std::size_t i) const {"), "Table::Row");
  EXPECT_EQ(class_defined_on("Server::~Server() {"), "Server");
  EXPECT_EQ(class_defined_on("Json& Json::operator=(Json&&) = default;"), "Json");
  EXPECT_EQ(class_defined_on("RamTier::Options ram_options(const Config& config) {"), "");
  EXPECT_EQ(class_defined_on("const auto kEmpty = Json::object();"), "");
  EXPECT_EQ(class_defined_on("  Server::start(loop);"), "");
}

TEST(Tidy, EachClassIsDefinedInOneSourceFile) {
  std::map<std::string, std::string> first_files;  // by folder and class
  for (const SourceFile& file : all_sources()) {
    if (!file.is(".cc") || room_of(file.path).empty()) continue;
    const std::string folder = file.path.substr(0, file.path.rfind('/') + 1);
    for (std::size_t i = 0; i < file.lines.size(); ++i) {
      const std::string_view name = class_defined_on(file.lines[i]);
      if (name.empty()) continue;
      const std::string key = folder + std::string(name);
      if (std::count(kClassesInSeveralFiles.begin(), kClassesInSeveralFiles.end(), key) > 0) continue;
      const std::string& first_file = first_files.emplace(key, file.path).first->second;
      EXPECT_EQ(first_file, file.path) << "at line " << i + 1 << ": both define members of " << name
                                       << "; split the class into classes with one job each";
    }
  }
}

}  // namespace
}  // namespace meridian::tidy
