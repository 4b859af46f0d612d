// Measures what purges cost an edge: applying a purge of a tag, by the number of stored objects; judging an
// object, by the number of purges; and a lookup in RAM with and without judging.
//   purge_index_bench [--quick] [--check] [--json FILE] [--only apply|judge]
#include <algorithm>
#include <cstdlib>
#include <random>
#include <string>
#include <vector>

#include "bench/figures.h"
#include "bench/measure.h"
#include "edge/store/purge_check.h"
#include "edge/store/stored_head.h"
#include "edge/tiers/ram_tier.h"

namespace meridian::edge {
namespace {

using wire::PurgeMode;
using wire::PurgeScope;

std::string key_of(std::size_t i) {
  return "https://www.example.test/products/" + std::to_string(i % 1000) + "/" +
         std::to_string(10'000'000 + i);
}

wire::Purge of_tag(std::size_t i) {
  return {PurgeMode::kHard, {{PurgeScope::kTag, "product-" + std::to_string(i), ""}}};
}

Ref<Object> object_of(std::size_t i, std::size_t body_bytes) {
  static const std::string body(4096, 'b');
  EdgeOnlyFields own;
  TagList tags(8);
  tags.add(TagField::kSurrogateKey, "product-" + std::to_string(1'000'000'000 + i) + " all");
  own.tags = tags.view().bytes();
  ObjectMeta meta;
  meta.site = 1;
  const SharedBytes slice = SharedBytes::from_static(std::string_view(body).substr(0, body_bytes));
  return Object::from_fetched_body(
      key_of(i), meta, encode_stored_head("Content-Type: text/html\r\n", own, "edge", meta), {&slice, 1});
}

// The time of one apply(), with so many objects in memory: each purge by itself, as they come.
double apply_us(std::size_t objects, std::size_t purges) {
  RamTier::Options options;
  options.capacity_bytes = std::uint64_t{16} << 30U;
  RamTier ram(std::move(options));
  for (std::size_t i = 0; i < objects; ++i) ram.put(object_of(i, 1));
  std::vector<double> rounds;
  for (int round = 0; round < 5; ++round) {
    PurgeIndex index;
    std::vector<wire::Purge> given;
    for (std::size_t i = 0; i < purges; ++i) given.push_back(of_tag(i));
    const double start = bench::cpu_ns();
    for (std::size_t i = 0; i < purges; ++i) {
      index.apply(i + 1, given[i], 1000);
      index.set_applied_seq(i + 1);
    }
    rounds.push_back((bench::cpu_ns() - start) / 1000 / static_cast<double>(purges));
  }
  return bench::median(rounds);
}

// Purges of all kinds, none of which is about anything that is asked for.
void make_outstanding(PurgeIndex& index, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    wire::Purge purge = of_tag(i);
    const std::string url = "https://www.example.test/gone/" + std::to_string(i);
    if (i % 4 == 1) purge.targets = {{PurgeScope::kUrl, url, ""}};
    if (i % 4 == 2) purge.targets = {{PurgeScope::kUrl, url, "shop"}};
    if (i % 16 == 3) purge.targets = {{PurgeScope::kPrefix, url + "/", ""}};
    index.apply(i + 1, purge, 1000);
  }
}

struct Lookup {
  double find_ns = 0;
  double first_ns = 0;  // judging it, when a purge has come since the last time
  double again_ns = 0;  // when none has
};

Lookup lookup_ns(std::size_t outstanding, std::size_t lookups) {
  constexpr std::size_t kObjects = 100'000;
  RamTier::Options options;
  options.capacity_bytes = std::uint64_t{4} << 30U;
  RamTier ram(std::move(options));
  PurgeIndex index;
  make_outstanding(index, outstanding);
  struct Query {
    std::string key;
    std::uint64_t hash = 0;
  };
  std::vector<Query> queries;
  std::mt19937_64 random(1);
  for (std::size_t i = 0; i < kObjects; ++i) {
    ram.put(object_of(i, 1024));
    const std::string key = key_of(random() % kObjects);
    queries.push_back({key, hash_cache_key(key)});
  }
  std::size_t alive = 0;
  const auto measure = [&](const auto& judged) {
    std::vector<double> rounds;
    for (int round = 0; round < 7; ++round) {
      const double start = bench::cpu_ns();
      for (std::size_t i = 0; i < lookups; ++i) {
        const Query& query = queries[i % queries.size()];
        const Ref<const Object> found = ram.find(query.hash, query.key);
        alive += found && judged(*found, query).is_unpurged() ? 1 : 0;
      }
      rounds.push_back((bench::cpu_ns() - start) / static_cast<double>(lookups));
    }
    return bench::median(rounds);
  };
  Lookup to;
  to.find_ns = measure([](const Object&, const Query&) { return PurgeCheckResult(); });
  to.first_ns = measure([&](const Object& object, const Query& query) {
                  return check_purges(index, object.meta(), object.head(), query.key, query.hash);
                }) -
                to.find_ns;
  to.again_ns = measure([&](const Object& object, const Query& query) {
                  return check_purges(index, object, query.key, query.hash);
                }) -
                to.find_ns;
  if (alive < 21 * lookups) std::abort();
  return to;
}

}  // namespace
}  // namespace meridian::edge

int main(int argc, char** argv) {
  using namespace meridian;
  const auto options = bench::options_of(argc, argv, "purge_index_bench", {"apply", "judge"});
  bench::Figures figures(options, "purge_index_bench");
  if (options.wants("apply")) {
    const std::size_t most = options.quick ? 1'000'000 : 10'000'000;
    const double few = edge::apply_us(10'000, 20'000);
    const double many = edge::apply_us(most, 20'000);
    figures.add("apply a purge of a tag, 10^4 objects", few, "us");
    figures.add("apply a purge of a tag, most objects", many, "us");
    figures.add("most objects, of the time with 10^4", many / few, "x");
  }
  if (options.wants("judge")) {
    for (const std::size_t outstanding : {0U, 1U, 10'000U}) {
      const auto cost = edge::lookup_ns(outstanding, options.quick ? 500'000 : 2'000'000);
      const std::string with = ", " + std::to_string(outstanding) + " purges outstanding";
      figures.add("find in memory" + with, cost.find_ns, "ns");
      figures.add("judge, after a purge" + with, cost.first_ns, "ns");
      figures.add("judge again" + with, cost.again_ns, "ns");
    }
  }
  return figures.end();
}
