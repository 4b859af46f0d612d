#include "edge/server/server.h"
#include "edge/store/recent_removals.h"

// The SSD tier in an upgrade, as the new process takes it over. See upgrade.h.
namespace meridian::edge {
namespace {

// For reading the index back. The other process serves meanwhile, and gets the tier back after that.
constexpr std::int64_t kMostOpenMs = 45'000;

}  // namespace

// Before this process listens, so that its first request finds the tier. Where the other process keeps the
// tier, this one opens it when the other one has ended.
void Server::take_ssd_from(Predecessor& predecessor) {
  if (predecessor.release_ssd()) {
    if (ssd_->open_held(kMostOpenMs)) {
      predecessor.take_removals([this](std::string_view key) { take_removal(key); });
      return;
    }
    predecessor.return_ssd();
  }
  ssd_->open();
}

// Another process of this edge has removed or replaced the key. In the order of Recall::still_valid(), as a
// worker may be reading from SSD what is removed here.
void Server::take_removal(std::string_view key) {
  const std::uint64_t primary_hash = primary_hash_of(key);
  fills_.invalidate(primary_hash);
  cold_.removals().note(primary_hash, main_loop_.clock().wall_ms() / 1000);
  ram_->remove(key);
  cold_.outdate_on_ssd(hash_of_key(key), key);
}

void Server::follow(Predecessor& predecessor) {
  predecessor.follow(
      main_loop_,
      [this] {
        if (ssd_) ssd_->begin_writing();
      },
      [this](std::string_view key) { take_removal(key); });
}

}  // namespace meridian::edge
