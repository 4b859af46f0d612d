#include "edge/control/edge_identity.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "lib/net/x509/certificates.h"
#include "tests/control-plane/folder.h"
#include "tests/lib/net/harness.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

// A cluster's authority and one node of it, which gives a certificate to whoever asks for one.
class Node {
 public:
  Node(EventLoop& loop, const Clock& clock, const std::string& name, std::uint16_t port = 0)
      : clock_(clock),
        authority_(make_self_signed_ca(name, validity(3650)).value()),
        socket_(ListenSocket::open(SocketAddress::from_ip("127.0.0.1", port).value()).value()) {
    TlsServerOptions options;
    options.key_pem = make_private_key().value();
    options.certificate_pem = sign(options.key_pem, "node", "127.0.0.1") + authority_.certificate;
    options.client_ca_pem = authority_.certificate;
    options.allow_unverified_clients = true;
    listener_ =
        std::make_unique<Listener>(loop, socket_, TlsServerContext::create(options).value(),
                                   [this](std::unique_ptr<Stream> stream) { peer_.take(std::move(stream)); });
  }
  std::uint16_t port() const { return socket_.address().port(); }
  std::string url() const { return "https://" + socket_.address().to_string(); }
  std::string token() const {
    const std::string fingerprint = read_certificate(authority_.certificate)->fingerprint;
    return serialize(wire::ParsedJoinToken{"fra-1", std::string(48, 'a'), fingerprint});
  }
  const std::string& certificate() const { return authority_.certificate; }
  // Whom the last connection was from; "": nobody who is known.
  std::string client() { return std::string(peer_.stream().tls_info()->client_name); }
  bool has_heard(std::string_view text) const { return peer_.received() == text; }

  std::size_t joins = 0;
  // Answers what has come.
  void turn() {
    if (!peer_.connected() || !peer_.received().ends_with("}")) return;
    const std::string& all = peer_.received();
    const auto asked = wire::parse_join_request(all.substr(all.find("\r\n\r\n") + 4), true);
    if (!asked) return peer_.drop();
    ++joins;
    const std::string chain =
        sign_certificate(authority_, asked->request, {"fra-1", {"fra-1"}, validity(30)}).value();
    const std::string body = serialize(
        wire::JoinResponse{"fra-1", "eu", chain, authority_.certificate, validity(30).not_after_ms});
    peer_.send("HTTP/1.1 201 Created\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) +
               "\r\n\r\n" + body);
    peer_.drop();
  }

 private:
  ValidityPeriod validity(int days) const {
    return {clock_.wall_ms() - kDayMs, clock_.wall_ms() + days * kDayMs};
  }
  std::string sign(const std::string& key, const std::string& common_name, const std::string& name) const {
    return sign_certificate(authority_, make_csr(key, common_name).value(),
                            {common_name, {name}, validity(30)})
        .value();
  }

  const Clock& clock_;
  const SigningCa authority_;
  ListenSocket socket_;
  meridian::test::Peer peer_;
  std::unique_ptr<Listener> listener_;
};

class EdgeIdentityTest : public testing::Test {
 protected:
  // Certificates are looked at by the machine's clock too.
  EdgeIdentityTest() { clock_.set_wall_ms(system_clock().wall_ms()); }

  void put_token(const std::string& token) { std::ofstream(folder_ / "token") << token << "\n"; }
  void begin(const Node& node) {
    auto opened = EdgeIdentity::load_from_disk(
        *loop_, *resolver_,
        {.nodes = std::make_shared<ControlNodeAddresses>(std::vector{node.url()}),
         .folder = folder_.path(),
         .ca_file = "",
         .token_file = folder_ / "token"},
        {.changed = [this] { ++changes_; },
         .peer_identity_changed = [] {},
         .on_error = [this](const std::string& sentence) { troubles_.push_back(sentence); }});
    ASSERT_TRUE(opened) << opened.error().context;
    identity_ = *std::move(opened);
    identity_->start();
  }
  bool drive(Node& node, const std::function<bool()>& done) {
    return meridian::test::drive(*loop_, [&] {
      clock_.advance_ms(1);
      node.turn();
      return done();
    });
  }
  // As whom a node sees a connection to it.
  std::string seen_by(Node& node) {
    std::unique_ptr<Stream> stream;
    const auto connecting = connect(*loop_, SocketAddress::from_ip("127.0.0.1", node.port()).value(),
                                    {.tls = identity_->tls(), .server_name = "127.0.0.1"},
                                    [&](Result<std::unique_ptr<Stream>> made) {
                                      ASSERT_TRUE(made) << made.error().context;
                                      stream = *std::move(made);
                                    });
    EXPECT_TRUE(drive(node, [&] { return stream != nullptr; }));
    const iovec part{const_cast<char*>("x"), 1};
    (void)stream->write(&part, 1);
    EXPECT_TRUE(drive(node, [&] { return node.has_heard("x"); }));
    return node.client();
  }

  ManualClock clock_;
  const std::unique_ptr<EventLoop> loop_ = meridian::test::make_loop(clock_);
  const std::unique_ptr<Resolver> resolver_ = Resolver::create(*loop_, {});
  const control::Folder folder_;
  std::unique_ptr<EdgeIdentity> identity_;
  std::size_t changes_ = 0;
  std::vector<std::string> troubles_;
};

TEST_F(EdgeIdentityTest, ATokenThatHasBeenUsedIsRarelyTriedAgain) {
  Node node(*loop_, clock_, "one");
  put_token(node.token());
  begin(node);
  ASSERT_TRUE(drive(node, [&] { return identity_->has_joined(); }));
  EXPECT_EQ(changes_, 1U);
  identity_->on_certificate_rejected();
  for (int i = 0; i < 1000; ++i) (void)drive(node, [] { return true; });
  EXPECT_EQ(node.joins, 1U);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "joining.key"));
  EXPECT_EQ(troubles_, std::vector<std::string>());
  // A log that was restored from before that knows it as good.
  clock_.advance_ms(EdgeIdentity::kUsedTokenPauseMs);
  (void)drive(node, [] { return true; });
  identity_->on_certificate_rejected();
  EXPECT_TRUE(drive(node, [&] { return node.joins == 2; }));
}

TEST_F(EdgeIdentityTest, AnotherTokenLeadsToAnotherCluster) {
  auto node = std::make_unique<Node>(*loop_, clock_, "one");
  put_token(node->token());
  begin(*node);
  ASSERT_TRUE(drive(*node, [&] { return identity_->has_joined(); }));
  // At the same address, with an authority of its own.
  const std::uint16_t port = node->port();
  node.reset();
  node = std::make_unique<Node>(*loop_, clock_, "two", port);
  put_token(node->token());
  identity_->on_certificate_rejected();
  ASSERT_TRUE(drive(*node, [&] { return changes_ == 2; }));
  EXPECT_EQ(identity_->trusted_cas_pem(), node->certificate());
  EXPECT_EQ(seen_by(*node), "fra-1");
}

TEST_F(EdgeIdentityTest, ACertificateIsShownAgainOnceTheClockIsRight) {
  Node node(*loop_, clock_, "one");
  put_token(node.token());
  begin(node);
  ASSERT_TRUE(drive(node, [&] { return identity_->has_joined(); }));
  std::filesystem::remove(folder_ / "token");
  const std::int64_t right_ms = clock_.wall_ms();
  clock_.set_wall_ms(right_ms + 100 * kDayMs);
  loop_->run_once();
  begin(node);
  EXPECT_FALSE(identity_->has_joined());
  EXPECT_EQ(seen_by(node), "");
  clock_.set_wall_ms(right_ms);
  clock_.advance_ms(60'000);
  ASSERT_TRUE(drive(node, [&] { return changes_ == 2; }));
  EXPECT_EQ(seen_by(node), "fra-1");
}

}  // namespace
}  // namespace meridian::edge
