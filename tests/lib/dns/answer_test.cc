#include "lib/dns/answer.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/lib/dns/messages.h"

namespace meridian::dns {
namespace {

using testing::Found;
using testing::message_of;
using testing::option;
using testing::records_of;

DomainName name(std::string_view text) { return *DomainName::parse(text); }
ResourceRecord record(std::string_view owner, Type type, std::string_view text) {
  return {name(owner), type, 30, *parse_record_data(type, text)};
}

std::string reply_to(const std::string& message, const DnsReply& reply, std::size_t room = 1232) {
  DnsQuery query;
  EXPECT_EQ(parse_query(message, query), Rcode::kNoError);
  std::string to(std::max(room, kMinUdpBytes), 'x');
  to.resize(serialize_reply(query, reply, room, to.data()));
  return to;
}

TEST(Answer, RepeatsTheQuestionByteForByte) {
  const EncodedRecordSections answer = AnswerBuilder(name("www.example.test"))
                                           .add_answer(record("www.example.test", Type::kA, "192.0.2.1"))
                                           .finish();
  const std::string asked = message_of({.name = "wWw.eXample.TeSt"});
  const std::string reply = reply_to(asked, {.is_authoritative = true, .answer = &answer});
  EXPECT_EQ(reply.substr(0, 4), "\x12\x34\x85" + std::string(1, '\0'));
  EXPECT_EQ(reply.substr(12, asked.size() - 12), asked.substr(12));
  const std::vector<Found> records = records_of(reply);
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].owner, "wWw.eXample.TeSt") << "a pointer to the question";
  EXPECT_EQ(records[0].data, "\xC0" + std::string("\0\x02\x01", 3));
  EXPECT_EQ(records[0].ttl_s, 30U);
}

TEST(Answer, CompressedNamesLeadToWhatTheyWere) {
  const EncodedRecordSections answer =
      AnswerBuilder(name("example.test"))
          .add_answer(record("example.test", Type::kNs, "ns1.example.test"))
          .add_answer(record("example.test", Type::kNs, "ns2.other.test"))
          .add_additional(record("ns1.example.test", Type::kA, "192.0.2.1"))
          .add_additional(record("ns2.other.test", Type::kAaaa, "2001:db8::1"))
          .finish();
  const std::string reply =
      reply_to(message_of({.name = "example.test", .type = Type::kNs}), {.answer = &answer});
  const std::vector<Found> records = records_of(reply);
  ASSERT_EQ(records.size(), 4U);
  EXPECT_EQ(testing::followed_name(reply, records[0].data_at), "ns1.example.test");
  EXPECT_EQ(testing::followed_name(reply, records[1].data_at), "ns2.other.test");
  EXPECT_EQ(records[2].owner, "ns1.example.test");
  EXPECT_EQ(records[3].owner, "ns2.other.test");
  EXPECT_LT(reply.size(), 130U);
}

// A negative answer is made for the zone and sent for every name below it.
TEST(Answer, ALongerQuestionMovesItsNames) {
  const DomainName zone = name("example.test");
  const ResourceRecord soa{zone, Type::kSoa, 30,
                           build_soa_data(name("ns1.example.test"), name("admin.ns1.example.test"), 7, 60)};
  const EncodedRecordSections answer = AnswerBuilder(zone).add_authority(soa).finish();
  for (const std::string below : {"", "a.", "some.longer-name."}) {
    const std::string reply = reply_to(
        message_of({.name = below + "example.test"}),
        {.rcode = Rcode::kNxDomain, .answer = &answer, .pointer_shift = below.empty() ? 0 : below.size()});
    const std::vector<Found> records = records_of(reply);
    ASSERT_EQ(records.size(), 1U);
    EXPECT_EQ(records[0].owner, "example.test");
    EXPECT_EQ(testing::followed_name(reply, records[0].data_at), "ns1.example.test");
    const std::size_t second = find_name_end(reply, records[0].data_at);
    EXPECT_EQ(testing::followed_name(reply, second), "admin.ns1.example.test");
  }
}

TEST(Answer, WhatDoesNotFitIsAskedForByTcp) {
  AnswerBuilder builder(name("www.example.test"));
  for (int i = 0; i < 60; ++i)
    builder.add_answer(record("www.example.test", Type::kA, "192.0.2." + std::to_string(i)));
  const EncodedRecordSections answer = builder.finish();
  const std::string asked = message_of({.edns = true});
  const std::string whole = reply_to(asked, {.answer = &answer});
  EXPECT_EQ(records_of(whole).size(), 61U);
  EXPECT_EQ(whole[2] & 2, 0);
  const std::string cut = reply_to(asked, {.answer = &answer}, whole.size() - 1);
  EXPECT_EQ(records_of(cut).size(), 1U) << "that of EDNS";
  EXPECT_EQ(cut[2] & 2, 2);
}

TEST(Answer, AddressesTakeTurnsInComingFirst) {
  AnswerBuilder builder(name("www.example.test"));
  for (const char* address : {"192.0.2.1", "192.0.2.2", "192.0.2.3", "198.51.100.9"})
    builder.add_answer(record("www.example.test", Type::kA, address));
  EncodedRecordSections answer = builder.finish();
  answer.rotated_records = 3;
  std::string orders;
  for (char id = 0; id < 4; ++id) {
    std::string asked = message_of({});
    asked[1] = id;
    asked[0] = 0;
    for (const Found& found : records_of(reply_to(asked, {.answer = &answer}))) {
      EXPECT_EQ(found.owner, "www.example.test");
      orders += std::to_string(found.data.back());
    }
    orders += ' ';
  }
  EXPECT_EQ(orders, "1239 2319 3129 1239 ");
}

TEST(Answer, HasTheAddressesThatFitAndGivesEachItsTurn) {
  constexpr std::size_t kAddresses = 91;
  AnswerBuilder builder(name("www.example.test"));
  for (std::size_t i = 0; i < kAddresses; ++i)
    builder.add_answer(record("www.example.test", Type::kA, "192.0.2." + std::to_string(i)));
  EncodedRecordSections answer = builder.finish();
  answer.rotated_records = kAddresses;
  for (std::size_t id = 0; id < 1200; ++id) {
    std::string asked = message_of({});
    asked[0] = static_cast<char>(id / 256);
    asked[1] = static_cast<char>(id % 256);
    const std::size_t capacity = 100 + id;
    const std::string reply = reply_to(asked, {.answer = &answer}, capacity);
    ASSERT_FALSE(is_truncated(reply.data()));
    ASSERT_LT(capacity - reply.size(), 16U) << "the size of a record";
    std::size_t next = id;
    for (const Found& found : records_of(reply))
      ASSERT_EQ(static_cast<std::size_t>(found.data.back()), next++ % kAddresses);
    ASSERT_EQ((next - id) * 16, reply.size() - asked.size());
  }
}

TEST(Answer, TellsTheScopeAndTheCookieToThoseWhoAsk) {
  const std::string data("\0\x01\x18\0\x01\x02\x03", 7);
  const std::string asked = message_of({.edns = true, .options = option(8, data) + option(10, "12345678")});
  const std::string reply = reply_to(asked, {.scope = 20, .server_cookie = "abcdefghABCDEFGH"});
  const std::vector<Found> records = records_of(reply);
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].data,
            option(8, std::string("\0\x01\x18\x14\x01\x02\x03", 7)) + option(10, "12345678abcdefghABCDEFGH"));
  EXPECT_TRUE(records_of(reply_to(message_of({}), {.scope = 20})).empty());
}

TEST(Answer, ACodeAboveFifteenIsDivided) {
  std::string asked = message_of({.edns = true});
  asked[asked.size() - 5] = 1;
  DnsQuery query;
  ASSERT_EQ(parse_query(asked, query), Rcode::kBadVers);
  std::string reply(512, 'x');
  reply.resize(serialize_reply(query, {.rcode = Rcode::kBadVers}, 512, reply.data()));
  EXPECT_EQ(reply[3] & 15, 0);
  const std::vector<Found> records = records_of(reply);
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].ttl_s, 1U << 24U) << "the version is 0";
}

// Random records come back as they were put in, whatever names they share.
TEST(Answer, RandomRecordsSurvive) {
  const unsigned seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  const auto some_name = [&] {
    std::string text;
    for (std::size_t labels = 1 + random() % 4; labels > 0; --labels)
      text += std::string(1 + random() % 3, static_cast<char>('a' + random() % 3)) + ".";
    return text + (random() % 2 == 0 ? "example.test" : "test");
  };
  for (int round = 0; round < 2000; ++round) {
    const std::string question = some_name();
    AnswerBuilder builder(name(question));
    std::vector<std::pair<std::string, std::string>> put;
    for (std::size_t i = random() % 12; i > 0; --i) {
      put.emplace_back(some_name(), some_name());
      builder.add_answer(record(put.back().first, Type::kCname, put.back().second));
    }
    const EncodedRecordSections answer = builder.finish();
    const std::string reply = reply_to(message_of({.name = question}), {.answer = &answer}, 4096);
    const std::vector<Found> records = records_of(reply);
    ASSERT_EQ(records.size(), put.size());
    for (std::size_t i = 0; i < put.size(); ++i) {
      ASSERT_EQ(records[i].owner, put[i].first);
      ASSERT_EQ(testing::followed_name(reply, records[i].data_at), put[i].second);
    }
  }
}

}  // namespace
}  // namespace meridian::dns
