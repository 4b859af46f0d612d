#include <gtest/gtest.h>

#include <array>
#include <charconv>
#include <memory>
#include <string>
#include <vector>

#include "tests/edge/letters.h"
#include "tests/edge/worker_harness.h"

// Clients that take nothing, by where their response comes from: each gives its memory back, and gets every
// byte when it goes on.
namespace meridian::edge::test {
namespace {

// What the chunks of a body hold, as far as they have come.
std::string content_of(std::string_view chunks) {
  std::string content;
  while (!chunks.empty()) {
    std::size_t size = 0;
    const char* const end = chunks.data() + chunks.size();
    const char* const line_end = std::from_chars(chunks.data(), end, size, 16).ptr;
    const std::size_t begin = static_cast<std::size_t>(line_end - chunks.data()) + 2;
    if (size == 0 || begin >= chunks.size()) return content;
    content.append(chunks.substr(begin, size));
    chunks.remove_prefix(std::min(chunks.size(), begin + size + 2));
  }
  return content;
}

class StalledSources : public WorkerTest {
 protected:
  StalledSources() {
    site = "limits: { write_timeout: 1h, write_rate: 0 }\n";
    make_body(3 << 20);
    origin.answer_by([this](upstream::test::OriginConnection& connection) {
      if (connection.received.find("\r\n\r\n") == std::string::npos) return;
      asked.push_back(std::move(connection.received));
      connection.received.clear();
      answer(connection, asked.back());
    });
  }
  void make_body(std::size_t bytes) { body = meridian::test::letters(bytes); }
  void answer(upstream::test::OriginConnection& connection, const std::string& request) const {
    const bool is_own = !own_end.empty() && request.find("session=") != std::string::npos;
    const std::string whole = is_own ? body.substr(0, body.size() - own_end.size()) + own_end : body;
    std::string head = std::string("HTTP/1.1 200 OK\r\nCache-Control: ") +
                       (is_own ? "private" : "max-age=600") + "\r\n" + validator;
    if (is_chunked) {
      std::array<char, 20> size{};
      std::to_chars(size.data(), size.data() + size.size(), whole.size(), 16);
      return connection.send(head + "Transfer-Encoding: chunked\r\n\r\n" + size.data() + "\r\n" + whole +
                             "\r\n0\r\n\r\n");
    }
    std::string_view part = whole;
    const std::size_t range = request.find("ange: bytes=");
    if (has_ranges && range != std::string::npos) {
      std::size_t first = 0, last = body.size() - 1;
      const char* const end = request.data() + request.size();
      const char* const dash = std::from_chars(request.data() + range + 12, end, first).ptr;
      std::from_chars(dash + 1, end, last);
      part = part.substr(first, last + 1 - first);
      head.replace(9, 6, "206 OK")
          .append("Content-Range: bytes " + std::to_string(first) + "-" + std::to_string(last) + "/" +
                  std::to_string(body.size()) + "\r\n");
    }
    connection.send(head + "Content-Length: " + std::to_string(part.size()) + "\r\n\r\n" + std::string(part));
  }
  std::unique_ptr<MemoryClient> stalled(const std::string& path, const std::string& fields = "") {
    auto made = client();
    made->reads(false);
    made->ask(path, fields);
    return made;
  }
  double count(const std::string& metric) const {
    const std::string text = registry->scrape_as_text();
    const std::size_t at = text.find("\n" + metric + " ");
    return at == std::string::npos ? 0 : std::stod(text.substr(at + metric.size() + 2));
  }
  template <class Condition>
  bool advance_clock_until(const Condition& is_done) {
    int turn = 0;
    return drive([&] {
      if (++turn % 200 != 0) return false;
      clock.advance_ms(100);
      return is_done();
    });
  }
  // Time passes until so many clients have been found to take nothing.
  bool let_go(double of) {
    return advance_clock_until([&] { return count("meridian_edge_stalled_total") >= of; });
  }
  // A cancelled read keeps its buffer until the disk thread has finished it. If the disk is slow, a client
  // can also get further data after it has stalled once, and then only its next stall frees the buffers.
  bool frees_read_buffers() {
    const auto are_free = [&] { return tier().used_read_buffer_bytes() == 0; };
    return are_free() || advance_clock_until(are_free);
  }
  bool gets(MemoryClient& late, std::string_view all) {
    late.reads(true);
    return drive([&] { return late.ended || late.body().size() >= all.size(); }) && late.body() == all;
  }
  // The same of an answer in chunks.
  bool gets_chunks(MemoryClient& late) {
    late.reads(true);
    return drive([&] { return late.ended || late.received.ends_with("\r\n0\r\n\r\n"); }) &&
           content_of(late.body()) == body;
  }
  // By others that use all of `cache.fills`.
  static constexpr std::uint64_t kUsedUp = 1ULL << 40U;
  // What RAM has goes to SSD.
  void evict() {
    ram.set_capacity(100'000);
    ram.set_capacity(kRamBytes);
    flush();
  }
  std::string body;
  std::string validator = "ETag: \"one\"\r\n";
  bool is_chunked = false;
  bool has_ranges = true;
  std::string own_end;             // of the body for a visitor with a session, which is private then
  std::vector<std::string> asked;  // requests that the origin has got
};

TEST_F(StalledSources, ABodyOfUnknownLengthOnItsWayToTheDisk) {
  has_disk_timeouts = false;
  is_chunked = true;
  start();
  const auto slow = stalled("/film");
  const auto fast = client();
  fast->ask("/film");
  ASSERT_TRUE(gets_chunks(*fast));
  flush();
  for (int i = 0; i < 3; ++i) {
    const double before = count("meridian_edge_stalled_total");
    slow->reads(true);
    turns(3);
    slow->reads(false);
    ASSERT_TRUE(let_go(before + 1));
    EXPECT_TRUE(frees_read_buffers());
  }
  EXPECT_TRUE(gets_chunks(*slow)) << slow->body().size();
  EXPECT_EQ(asked.size(), 1U);
}

TEST_F(StalledSources, SeveralRangesOfABodyOnTheDisk) {
  has_disk_timeouts = false;
  start();
  const auto first = client();
  first->ask("/film");
  ASSERT_TRUE(drive([&] { return first->body() == body; }));
  flush();
  std::string ranges = "Range: bytes=";
  for (std::size_t i = 0; i < 12; ++i) {
    const std::size_t begin = 200'000 * (i % 2 == 0 ? i : 12 - i);
    ranges.append(std::to_string(begin)).append("-").append(std::to_string(begin + 19'999)).append(",");
  }
  ranges.back() = '\r';
  ranges += '\n';
  const auto slow = stalled("/film", ranges);
  ASSERT_TRUE(let_go(1));
  EXPECT_TRUE(frees_read_buffers());
  slow->reads(true);
  ASSERT_TRUE(drive([&] { return slow->body().ends_with("--\r\n"); }));
  for (std::size_t i = 0; i < 12; ++i) {
    const std::string part = "\r\n\r\n" + body.substr(200'000 * i, 20'000) + "\r\n--";
    EXPECT_NE(slow->body().find(part), std::string_view::npos) << i;
  }
  EXPECT_LT(slow->body().size(), 12 * 20'200U);
}

// Read as a whole, and not moved to RAM, as it is asked for once.
TEST_F(StalledSources, ASmallBodyFromTheDisk) {
  chunk_bytes = 256 << 10;
  make_body(200'000);
  for (const std::string& said : {std::string(), validator}) {
    SCOPED_TRACE(said);
    validator = said;
    if (workers[0] == nullptr) start();
    const std::string path = said.empty() ? "/page" : "/other";
    const auto first = client();
    first->ask(path);
    ASSERT_TRUE(drive([&] { return first->body() == body; }));
    evict();
    const auto slow = stalled(path);
    ASSERT_TRUE(drive([&] { return tier().used_read_buffer_bytes() > 0; }));
    ASSERT_TRUE(let_go(said.empty() ? 1 : 2));
    EXPECT_EQ(tier().used_read_buffer_bytes(), 0U);
    EXPECT_TRUE(gets(*slow, body)) << slow->body().size();
  }
  // The clock runs faster here than the disk, which then seems to hang: the origin may be asked once more.
  EXPECT_GE(asked.size(), 2U);
  EXPECT_LE(asked.size(), 3U);
}

TEST_F(StalledSources, ABodyThatMemoryHasLetGoOf) {
  make_body(400'000);
  start();
  const auto first = client();
  first->ask("/page");
  ASSERT_TRUE(drive([&] { return first->body() == body; }));
  const Ref<const Object> held = ram.find(hash_cache_key("http://a.test/page"), "http://a.test/page");
  ASSERT_TRUE(held);
  const auto slow = stalled("/page");
  turns();
  clock.advance_ms(1100);
  turns();
  EXPECT_EQ(count("meridian_edge_stalled_total"), 0) << "it is shared";
  evict();
  ASSERT_TRUE(let_go(1));
  EXPECT_TRUE(held->has_one_ref());
  EXPECT_TRUE(gets(*slow, body)) << slow->body().size();
  EXPECT_EQ(asked.size(), 1U);
}

// The origin sends the whole again, of which the client has the beginning.
TEST_F(StalledSources, ABodyThatOneClientFetchesAgainForItselfAlone) {
  site.insert(0, "    cache: { collapse: false }\n");
  has_ranges = false;
  make_body(400'000);
  start();
  const auto first = client();
  first->ask("/page");
  ASSERT_TRUE(drive([&] { return first->body() == body; }));
  const auto slow = stalled("/page");
  turns();
  evict();
  ASSERT_TRUE(let_go(1));
  cold.remove_from_ssd(hash_cache_key("http://a.test/page"));
  EXPECT_TRUE(gets(*slow, body)) << slow->body().size();
  EXPECT_EQ(asked.size(), 2U);
}

// What they were reading is nowhere else any more.
TEST_F(StalledSources, ABodyThatHasChangedSince) {
  make_body(400'000);
  start();
  const auto first = client();
  first->ask("/page");
  ASSERT_TRUE(drive([&] { return first->body() == body; }));
  const auto slow = stalled("/page");
  turns();
  const std::string old = body;
  body[0] = '#';
  validator = "ETag: \"two\"\r\n";
  const auto other = client();
  other->ask("/page", "Cache-Control: no-cache\r\n");
  ASSERT_TRUE(drive([&] { return other->body() == body; }));
  for (int i = 0; i < 20; ++i) {
    clock.advance_ms(1000);
    turns(5);
  }
  EXPECT_TRUE(gets(*slow, old));
}

TEST_F(StalledSources, ASliceThatIsFetchedForThem) {
  site.insert(0, "    cache: { slice: 512KiB }\n");
  start();
  const auto first = client();
  first->ask("/film", "Range: bytes=0-9\r\n");
  ASSERT_TRUE(drive([&] { return first->body() == std::string_view(body).substr(0, 10); }));
  std::vector<std::unique_ptr<MemoryClient>> slow;
  for (std::size_t i = 0; i < 5; ++i)
    slow.push_back(stalled("/film", "Range: bytes=" + std::to_string(i * 524'288) + "-\r\n"));
  ASSERT_TRUE(drive([&] { return count("meridian_edge_slice_fetches_total{outcome=\"kept\"}") >= 5; }));
  // Before time passes: a disk that is slower than the clock would not be asked.
  flush();
  ASSERT_TRUE(let_go(5));
  EXPECT_EQ(tier().used_read_buffer_bytes(), 0U);
  for (std::size_t i = 0; i < slow.size(); ++i)
    EXPECT_TRUE(gets(*slow[i], std::string_view(body).substr(i * 524'288))) << i;
  EXPECT_LE(asked.size(), 8U) << "each slice once";
}

// There was no memory to store it when they came; now there is, and somebody has fetched it again.
TEST_F(StalledSources, AReaderThatWasLeftBehindLooksIntoTheStoreFirst) {
  is_chunked = true;
  start();
  fill_bytes += kUsedUp;
  const auto slow = stalled("/film");
  const auto fast = client();
  fast->ask("/film");
  ASSERT_TRUE(gets_chunks(*fast));
  fill_bytes -= kUsedUp;
  const auto other = client();
  other->ask("/film");
  ASSERT_TRUE(gets_chunks(*other));
  EXPECT_EQ(asked.size(), 2U);
  EXPECT_TRUE(gets_chunks(*slow)) << slow->body().size();
  EXPECT_EQ(asked.size(), 2U);
}

// Too large to be stored: those who were left behind share what follows.
TEST_F(StalledSources, ManySlowReadersOfABodyThatIsNotStored) {
  site.insert(0, "    cache: { max_object: 1MiB, slice: 0 }\n");
  for (const bool with_ranges : {true, false}) {
    SCOPED_TRACE(with_ranges);
    has_ranges = with_ranges;
    validator = with_ranges ? "ETag: \"one\"\r\n" : "";
    is_chunked = true;
    if (workers[0] == nullptr) start();
    const std::string path = with_ranges ? "/film" : "/other";
    const std::size_t before = asked.size();
    std::vector<std::unique_ptr<MemoryClient>> slow;
    fill_bytes += kUsedUp;
    for (int i = 0; i < 20; ++i) slow.push_back(stalled(path));
    const auto fast = client();
    fast->ask(path);
    ASSERT_TRUE(gets_chunks(*fast));
    is_chunked = false;
    for (const auto& each : slow) each->reads(true);
    for (const auto& each : slow) ASSERT_TRUE(gets_chunks(*each)) << each->body().size();
    EXPECT_LE(asked.size() - before, 6U);
    fill_bytes -= kUsedUp;
  }
}

TEST_F(StalledSources, AFillWaitsForASlowReaderOfABodyThatWasCompressedOnTheFly) {
  site.insert(0, "    cache: { max_object: 1MiB, slice: 0 }\n");
  validator = "Content-Encoding: zstd\r\nAccept-Ranges: none\r\n";
  is_chunked = true;
  start();
  fill_bytes += kUsedUp;
  const auto slow = stalled("/film", "Accept-Encoding: zstd\r\n");
  const auto fast = client();
  fast->ask("/film", "Accept-Encoding: zstd\r\n");
  ASSERT_TRUE(drive([&] { return fast->body().size() > FanoutBuffer::kWindow; }));
  turns(2000);
  EXPECT_TRUE(gets_chunks(*slow));
  EXPECT_TRUE(gets_chunks(*fast));
  EXPECT_EQ(asked.size(), 1U);
  fill_bytes -= kUsedUp;
}

// The rest is fetched with the cookies of whoever comes first, and the app may know him by now.
TEST_F(StalledSources, ARestThatIsOneVisitorsOwnIsNotForOthers) {
  site.insert(0, "    cache: { max_object: 1MiB, slice: 0 }\n");
  validator.clear();
  is_chunked = true;
  make_body(1000);
  start();
  const auto first = client();
  first->ask("/film?first");
  ASSERT_TRUE(gets_chunks(*first)) << "from here on visitors with cookies expect to share";
  make_body(3 << 20);
  fill_bytes += kUsedUp;
  const auto visitor = stalled("/film", "Cookie: session=a\r\n");
  const auto stranger = stalled("/film");
  const auto fast = client();
  fast->ask("/film");
  ASSERT_TRUE(gets_chunks(*fast));
  EXPECT_EQ(asked.size(), 2U);
  own_end = "for the visitor alone";
  visitor->reads(true);
  EXPECT_TRUE(gets_chunks(*stranger)) << content_of(stranger->body()).size();
  EXPECT_EQ(asked.size(), 4U);
  fill_bytes -= kUsedUp;
}

}  // namespace
}  // namespace meridian::edge::test
