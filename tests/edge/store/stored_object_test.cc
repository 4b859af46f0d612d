#include "edge/store/stored_object.h"

#include <gtest/gtest.h>

#include <string>

#include "edge/store/store.h"

namespace meridian::edge {
namespace {

struct StoredObjectTest : testing::Test {
  StoredObjectTest() : tier(options()) {}
  static RamTier::Options options() {
    RamTier::Options made;
    made.capacity_bytes = 8 << 20;
    return made;
  }
  CacheLookupResult find(std::string_view accept_language, std::int64_t now_s = 100) {
    http::FieldList request;
    if (!accept_language.empty()) request.add(http::FieldId::kAcceptLanguage, accept_language);
    variant.clear();
    return lookup_cached_response(store_, {}, kKey, hash_cache_key(kKey), request, policy, now_s, variant);
  }
  void store(std::string_view accept_language, std::string_view names, std::size_t max = 64) {
    http::FieldList request;
    request.add(http::FieldId::kAcceptLanguage, accept_language);
    std::string key(kKey);
    http::append_variant_key(names, request, policy, key);
    dropped += add_variant(store_, kKey, names, key, {max, 1, 100, 0});
    ObjectMeta meta;
    meta.status = 200;
    tier.put(Object::make(key, meta, accept_language, {}));
  }
  static constexpr std::string_view kKey = "http://www.example.test/page";
  RamTier tier;
  TieredStore store_{tier};
  http::VaryPolicy policy;
  std::string variant;
  std::size_t dropped = 0;
};

TEST_F(StoredObjectTest, NothingIsAUriMiss) {
  EXPECT_FALSE(find("en").object);
  EXPECT_EQ(find("en").reason, http::MissReason::kUriMiss);
}

// RFC 9111 section 4.1.
TEST_F(StoredObjectTest, EachVariantIsFoundByItsRequest) {
  store("en", "accept-language");
  store("de", "accept-language");
  EXPECT_EQ(find("en").object->head(), "en");
  EXPECT_EQ(find("de").object->head(), "de");
  const CacheLookupResult french = find("fr");
  EXPECT_FALSE(french.object);
  EXPECT_EQ(french.reason, http::MissReason::kVaryMiss);
  EXPECT_FALSE(variant.empty());
}

TEST_F(StoredObjectTest, AnOlderVaryListIsTriedToo) {
  store("en", "accept-language");
  store("en", "accept-language,cookie");
  store("de", "accept-language");
  EXPECT_EQ(find("en").object->head(), "en");
  EXPECT_EQ(find("de").object->head(), "de");
}

TEST_F(StoredObjectTest, VariantsOfOneUrlAreBounded) {
  for (int i = 0; i < 10; ++i) store("l" + std::to_string(i), "accept-language", 4);
  EXPECT_EQ(dropped, 6U);
  EXPECT_FALSE(find("l0").object);
  EXPECT_FALSE(find("l5").object);
  for (int i = 6; i < 10; ++i) EXPECT_TRUE(find("l" + std::to_string(i)).object) << i;
}

// What was stored before an upgrade, or before the operator made the rules stricter.
TEST_F(StoredObjectTest, StricterRulesHoldForWhatWasStoredBefore) {
  ObjectMeta meta;
  meta.flags = http::kStoredAssumedPublic;
  const Ref<Object> guessed = Object::make(kKey, meta, "ETag: \"v\"\r\n", {});
  const Ref<Object> session = Object::make(kKey, {}, "ETag: \"v\"\r\nset-cookie: sid=1\r\n", {});
  http::StorePolicy policy;
  EXPECT_FALSE(is_allowed_by_store_policy(*guessed, policy));
  EXPECT_FALSE(is_allowed_by_store_policy(*session, policy));
  policy.set_cookie = http::SetCookiePolicy::kStrip;
  EXPECT_FALSE(is_allowed_by_store_policy(*session, policy));
  policy.freshness.heuristics = true;
  policy.set_cookie = http::SetCookiePolicy::kExplicit;
  EXPECT_TRUE(is_allowed_by_store_policy(*guessed, policy));
  EXPECT_TRUE(is_allowed_by_store_policy(*session, policy));
}

TEST_F(StoredObjectTest, RequestsKeepHitForMissAlive) {
  mark_hit_for_miss(store_, kKey, 10, 100, {}, {});
  for (const std::int64_t now_s : {106, 113, 120}) EXPECT_TRUE(find("en", now_s).hit_for_miss) << now_s;
  EXPECT_FALSE(find("en", 130).hit_for_miss);
}

TEST_F(StoredObjectTest, HitForMissEndsByItself) {
  mark_hit_for_miss(store_, kKey, 10, 100, {}, {});
  EXPECT_TRUE(find("en", 105).hit_for_miss);
  EXPECT_EQ(find("en", 105).reason, http::MissReason::kHitForMiss);
  EXPECT_FALSE(find("en", 110).hit_for_miss);
  EXPECT_EQ(find("en", 110).reason, http::MissReason::kUriMiss);
}

TEST_F(StoredObjectTest, AHitAmongManyVariantsDoesNotReadTheirListEachTime) {
  constexpr int kVariants = 1500;
  for (int i = 0; i < kVariants; ++i) store("v" + std::to_string(i), "accept-language", kVariants);
  find("v0");
  find("v1");
  const std::uint64_t reads = store_.variant_list_cache().full_scan_count();
  for (int i = 0; i < kVariants; ++i) {
    const std::string name = "v" + std::to_string(i);
    const CacheLookupResult found = find(name);
    ASSERT_TRUE(found.object) << name;
    EXPECT_EQ(found.object->head(), name);
  }
  EXPECT_FALSE(find("none").object);
  EXPECT_EQ(store_.variant_list_cache().full_scan_count(), reads);
  // One that is dropped from the list is not found any more, also where it is still in memory.
  http::FieldList request;
  request.add(http::FieldId::kAcceptLanguage, "v0");
  std::string oldest(kKey);
  http::append_variant_key("accept-language", request, policy, oldest);
  const Ref<const Object> kept = tier.find(hash_cache_key(oldest), oldest);
  store("new", "accept-language", kVariants);
  tier.put(kept);
  EXPECT_FALSE(find("v0").object);
  EXPECT_FALSE(find("v0").object);
  EXPECT_TRUE(find("v1").object);
}

}  // namespace
}  // namespace meridian::edge
