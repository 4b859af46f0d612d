#include "edge/sites/query_match.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

TEST(QueryMatch, NamesMatchAsPhpAndRackReadThem) {
  for (const char* const query : {"a_b", "x&a.b=1", "a+b", "a%20b", "%61%5Fb", "+a_b", "a[b", "a_b[]=1",
                                  "a.b%5Bx%5D=1", "[a_b]=1", "a_b]=1", "a_b%00x=1", "x=1;a_b=1"})
    EXPECT_TRUE(query_may_have(query, "a_b", "*")) << query;
  for (const char* const query : {"", "a", "a_bc", "a_bc[]", "a[b]", "x[a_b]", "x=a_b", "a-b", "x=1%3Ba_b"})
    EXPECT_FALSE(query_may_have(query, "a_b", "*")) << query;
  EXPECT_TRUE(query_may_have("[user][role]=admin", "user[role]", "admin"));
  EXPECT_FALSE(query_may_have("user[name]=admin", "user[role]", "admin"));
  EXPECT_TRUE(query_may_have("id[0]=1", "id[]", "1"));
  EXPECT_FALSE(query_may_have("id=1", "id[]", "1"));
}

TEST(QueryMatch, AnotherValueInAnyReadingMakesAMatchUnsure) {
  for (const char* const query : {"a_b=1", "x=2&a%5Fb=%31", "a_b=1&a_b=1"})
    EXPECT_TRUE(query_surely_has(query, "a_b", "1")) << query;
  for (const char* const query :
       {"a.b=1", "a_b=1&a_b=2", "a_b=2&a_b=1", "a_b=1&a.b=2", "a_b=1&a_b[]=2", "a_b=1&x;a_b=2", "x;a_b=1"}) {
    EXPECT_TRUE(query_may_have(query, "a_b", "1")) << query;
    EXPECT_FALSE(query_surely_has(query, "a_b", "1")) << query;
  }
}

}  // namespace
}  // namespace meridian::edge
