#pragma once

#include <string_view>
#include <vector>

// The rules of docs/architecture.md as data.
namespace meridian::tidy {

// A room and the rooms whose headers it may include, besides its own.
struct Room {
  std::string_view path;
  std::vector<std::string_view> may_include;
};
// The more exact path first: a file belongs to the first room that it is below.
inline const std::vector<Room> kRooms = {
    {"lib/base", {}},
    {"lib/stats", {"lib/base", "lib/wire"}},
    {"lib/wire", {"lib/base"}},
    {"lib/health", {"lib/base", "lib/wire"}},
    {"lib/net", {"lib/base"}},
    {"lib/dns", {"lib/base", "lib/net"}},
    {"lib/http", {"lib/base", "lib/stats", "lib/wire", "lib/net"}},
    {"lib/coding", {"lib/base", "lib/http"}},
    {"lib/signing", {"lib/base", "lib/wire", "lib/net", "lib/http"}},
    {"lib/live", {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http"}},
    {"lib/probe", {"lib/base", "lib/wire", "lib/health", "lib/net", "lib/http"}},
    {"lib/acme", {"lib/base", "lib/wire", "lib/net", "lib/http"}},
    {"lib/geo", {"lib/base", "lib/net"}},
    {"lib/steering", {"lib/base", "lib/wire", "lib/net", "lib/geo"}},
    {"config",
     {"lib/base", "lib/stats", "lib/wire", "lib/health", "lib/net", "lib/dns", "lib/geo", "lib/http",
      "lib/coding", "lib/acme"}},
    {"origin/upstream", {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http"}},
    {"origin/server", {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "config"}},
    {"edge/tiers/ssd", {"lib/base", "lib/stats", "lib/net", "edge/tiers"}},
    {"edge/tiers/memcached", {"lib/base", "lib/stats", "lib/net", "edge/tiers"}},
    {"edge/tiers", {"lib/base", "lib/stats"}},
    {"edge/purge", {"lib/base", "lib/wire", "lib/net"}},
    {"edge/control",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/steering", "lib/http", "lib/live", "config",
      "edge/tiers/ssd", "edge/purge"}},
    {"edge/certificates",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/acme", "lib/probe", "config",
      "edge/control"}},
    {"edge/announce",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/steering", "lib/http", "config", "edge/control"}},
    {"edge/health",
     {"lib/base", "lib/stats", "lib/wire", "lib/health", "lib/net", "lib/http", "lib/probe", "config",
      "lib/steering", "edge/control"}},
    {"edge/limits", {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/signing", "config"}},
    {"edge/access",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/signing", "lib/probe", "config"}},
    {"edge/sites",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/geo", "lib/http", "config", "origin/upstream",
      "edge/purge", "edge/peers", "lib/signing", "edge/access", "edge/limits"}},
    {"edge/peers",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/steering", "lib/http", "config", "origin/upstream",
      "edge/control"}},
    {"edge/store",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "config", "edge/tiers", "edge/tiers/ssd",
      "edge/tiers/memcached", "edge/purge", "lib/coding"}},
    {"edge/encodings",
     {"lib/base", "lib/stats", "lib/net", "lib/http", "lib/coding", "config", "edge/tiers", "edge/purge",
      "edge/store"}},
    {"edge/telemetry",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/live", "config", "origin/upstream"}},
    {"edge/fill",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "config", "origin/upstream", "edge/tiers",
      "edge/tiers/ssd", "edge/purge", "edge/control", "edge/peers", "edge/sites", "edge/store",
      "edge/encodings", "edge/limits", "lib/coding", "lib/steering"}},
    {"edge/body",
     {"lib/base", "lib/stats", "lib/net", "lib/http", "config", "edge/tiers", "edge/store", "edge/encodings",
      "edge/fill"}},
    {"edge/request",
     {"lib/base",       "lib/stats",   "lib/wire",    "lib/net",     "lib/geo",           "lib/steering",
      "lib/http",       "lib/live",    "config",      "edge/tiers",  "edge/purge",        "edge/control",
      "edge/peers",     "edge/sites",  "edge/store",  "edge/fill",   "edge/telemetry",    "lib/coding",
      "edge/encodings", "lib/signing", "edge/access", "edge/limits", "edge/certificates", "edge/body"}},
    {"edge/origins",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "config", "origin/upstream", "edge/sites"}},
    {"edge/listen",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "config", "edge/control", "edge/certificates",
      "edge/sites"}},
    {"edge/upgrade", {"lib/base", "lib/net", "edge/store", "edge/listen"}},
    {"edge/worker",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/live", "config", "edge/health",
      "edge/limits", "edge/sites", "edge/telemetry", "edge/fill", "edge/request", "edge/listen"}},
    {"edge/fleet",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/geo", "lib/probe", "config", "edge/purge",
      "edge/control", "edge/health", "edge/announce", "edge/peers", "edge/sites", "edge/worker"}},
    {"edge/server",
     {"lib/base",       "lib/stats",      "lib/wire",   "lib/net",       "lib/geo",      "lib/http",
      "lib/probe",      "config",         "edge/tiers", "edge/purge",    "edge/control", "edge/certificates",
      "edge/health",    "edge/access",    "edge/sites", "edge/limits",   "edge/peers",   "edge/store",
      "edge/encodings", "edge/telemetry", "edge/fill",  "edge/announce", "edge/origins", "edge/listen",
      "edge/upgrade",   "edge/worker",    "edge/fleet"}},
    {"edge/admin",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "edge/origins", "edge/listen",
      "edge/server"}},
    {"edge",
     {"lib/base", "lib/net", "config", "edge/origins", "edge/listen", "edge/upgrade", "edge/server",
      "edge/admin"}},
    {"control-plane/log", {"lib/base", "lib/wire"}},
    {"control-plane/store", {"lib/base", "lib/wire", "lib/net", "lib/http", "control-plane/log"}},
    {"control-plane/rollout", {"lib/base", "lib/wire"}},
    {"control-plane/health", {"lib/base", "lib/wire"}},
    {"control-plane/observer", {"lib/base", "lib/health", "lib/probe", "config", "control-plane/health"}},
    {"control-plane/dns",
     {"lib/base", "lib/stats", "lib/wire", "lib/health", "lib/net", "lib/dns", "lib/geo", "lib/steering",
      "lib/http", "lib/probe", "config", "control-plane/health", "control-plane/observer",
      "control-plane/steering", "control-plane/steering/fleet"}},
    {"control-plane/steering/fleet",
     {"lib/base", "lib/net", "lib/geo", "lib/steering", "config", "control-plane/steering"}},
    {"control-plane/steering", {"lib/base", "lib/wire", "lib/net", "lib/geo", "lib/steering"}},
    {"control-plane/cluster", {"lib/base", "lib/wire", "lib/net", "control-plane/log"}},
    {"control-plane/leader",
     {"lib/base", "lib/wire", "lib/health", "lib/net", "lib/steering", "control-plane/log",
      "control-plane/rollout", "control-plane/health", "control-plane/steering", "control-plane/cluster",
      "lib/acme"}},
    {"control-plane/console", {}},
    {"control-plane/api",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/live", "config", "control-plane/log",
      "control-plane/rollout", "control-plane/steering", "control-plane/cluster", "control-plane/leader",
      "control-plane/console", "lib/acme"}},
    {"control-plane/cli/drill/all", {"lib/base", "lib/wire", "config", "control-plane/cli/drill"}},
    {"control-plane/cli/drill",
     {"lib/base", "lib/wire", "lib/net", "lib/geo", "lib/http", "config", "control-plane/steering",
      "control-plane/steering/fleet"}},
    {"control-plane/cli/doctor", {"lib/base", "lib/wire", "lib/net", "lib/http", "config"}},
    {"control-plane/cli/dns",
     {"lib/base", "lib/wire", "lib/net", "lib/geo", "lib/steering", "config", "control-plane/steering",
      "control-plane/steering/fleet"}},
    {"control-plane/cli",
     {"lib/base", "lib/wire", "lib/net", "lib/geo", "lib/steering", "lib/http", "lib/signing", "config",
      "control-plane/store", "control-plane/api", "control-plane/steering", "control-plane/steering/fleet",
      "control-plane/cli/drill", "control-plane/cli/drill/all", "control-plane/cli/doctor",
      "control-plane/cli/dns"}},
    {"control-plane",
     {"lib/base", "lib/stats", "lib/wire", "lib/net", "lib/http", "lib/probe", "lib/acme", "config",
      "control-plane/observer", "control-plane/store", "control-plane/cluster", "control-plane/leader",
      "control-plane/api", "control-plane/steering", "control-plane/steering/fleet"}},
    {"deploy/lab", {"lib/base", "lib/wire", "lib/net", "lib/geo", "config"}},
    {"docs/generate",
     {"lib/base", "lib/stats", "lib/net", "lib/http", "config", "edge", "edge/server", "edge/request",
      "edge/access", "edge/limits", "origin/server", "control-plane", "control-plane/cli",
      "control-plane/dns", "deploy/lab"}},
};

// A header of somebody else's, by how its name begins, and the only places that may include it.
struct ThirdParty {
  std::string_view begins;
  std::vector<std::string_view> homes;
};
inline const std::vector<ThirdParty> kThirdParty = {
    {"prometheus/", {"lib/stats/"}},
    {"event2/", {"lib/net/", "bench/"}},
    {"ares.h", {"lib/net/dns_channel."}},
    {"nghttp2/", {"lib/http/h2/", "origin/upstream/", "tests/http/", "tests/upstream/", "bench/"}},
    {"maxminddb.h", {"lib/geo/mmdb."}},
    {"crypt.h", {"edge/access/passwords.cc"}},
    {"openssl/",
     {"lib/net/", "lib/base/aead.", "lib/base/digest.", "lib/signing/key.cc", "tests/net/", "tests/upstream/",
      "tests/edge/", "bench/"}},
    {"yaml-cpp/", {"config/"}},
    {"llhttp.h", {"tests/fuzz/", "tests/http/", "bench/"}},
    {"xxhash.h", {"lib/base/"}},
    {"nlohmann/", {"tests/", "bench/"}},
    {"CLI/", {"config/command_line.", "edge/", "origin/server/", "control-plane/", "deploy/lab/", "bench/"}},
    {"brotli/", {"lib/coding/"}},
    {"zstd.h", {"lib/coding/"}},
    {"libdeflate.h", {"lib/coding/"}},
    {"zlib.h", {"lib/http/gzip.", "lib/coding/", "lib/geo/archive.", "tests/http/"}},
    {"sqlite3.h", {"control-plane/store/sqlite_", "tests/control-plane/"}},
    {"libmemcached/", {"edge/tiers/memcached/", "bench/"}},
    {"gtest/", {"tests/"}},
    {"gmock/", {"tests/"}},
    {"benchmark/", {"bench/"}},
};

// Of the system: any of these beginnings, and headers of the standard library (which have neither dot nor
// slash).
inline const std::vector<std::string_view> kSystemFolders = {"sys/", "netinet/", "arpa/", "linux/", "net/"};
inline const std::vector<std::string_view> kSystemHeaders = {
    "unistd.h", "fcntl.h",  "dirent.h",  "signal.h",  "poll.h",     "netdb.h", "malloc.h",    "pthread.h",
    "sched.h",  "stdlib.h", "string.h",  "strings.h", "time.h",     "spawn.h", "emmintrin.h", "immintrin.h",
    "errno.h",  "getopt.h", "ifaddrs.h", "dlfcn.h",   "execinfo.h", "glob.h"};

// Classes, by folder and name, whose member functions are still defined in more than one source file. Remove
// an entry when its class has been split, and add none.
inline const std::vector<std::string_view> kClassesInSeveralFiles = {
    "config/YamlMappingReader",       "control-plane/ControlNodeProcess",
    "control-plane/api/EdgeRoutes",   "control-plane/log/Membership",
    "control-plane/log/ClusterState", "control-plane/store/EtcdStore",
    "edge/store/TieredStore",         "edge/tiers/Object",
    "edge/tiers/ssd/SegmentLog",      "edge/tiers/ssd/SsdReader",
    "edge/tiers/ssd/SsdTier",         "lib/http/H1Connection",
    "lib/http/h2/ServerExchange",     "lib/wire/Json",
};

inline constexpr std::size_t kMostLines = 500;
inline constexpr std::size_t kMostColumns = 110;

}  // namespace meridian::tidy
