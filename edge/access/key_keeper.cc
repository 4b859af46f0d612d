#include "edge/access/key_keeper.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "config/resolver_options.h"
#include "edge/access/key_watch.h"

namespace meridian::edge {

// On the keeper's loop.
class KeyKeeper::Watches {
 public:
  Watches(EventLoop& loop, const config::ResolverConfig& config, KeyBook& book, const Say& say)
      : loop_(loop),
        book_(book),
        say_(say),
        resolver_(Resolver::create(loop, config::resolver_options(config))),
        timer_(loop, [this] { look(); }) {}

  void store_in(std::string folder) { stored_ = StoredKeySets(std::move(folder), FetchSchedule::kKeepMs); }

  void look() {
    constexpr std::int64_t kEveryMs = 250;
    const std::vector<std::shared_ptr<KeySource>> sources = book_.all();
    std::erase_if(watches_, [](const auto& each) { return !each.second.is_in_use(); });
    for (const std::shared_ptr<KeySource>& source : sources) {
      KeyWatch& watch = watches_.try_emplace(source.get(), loop_, *resolver_, stored_, source).first->second;
      if (const std::string news = watch.look(); !news.empty()) say_(news);
    }
    timer_.arm(kEveryMs);
  }

 private:
  EventLoop& loop_;
  KeyBook& book_;
  const Say& say_;
  std::unique_ptr<Resolver> resolver_;
  StoredKeySets stored_{"", FetchSchedule::kKeepMs};
  std::map<const KeySource*, KeyWatch> watches_;
  Timer timer_;
};

KeyKeeper::KeyKeeper(Say say) : say_(std::move(say)) {}

KeyKeeper::~KeyKeeper() {
  if (!thread_.joinable()) return;
  loop_->stop();
  thread_.join();
}

void KeyKeeper::use(const config::EdgeConfig& config) {
  if (!thread_.joinable()) {
    if (book_.all().empty()) return;
    auto loop = EventLoop::create();
    if (!loop) return say_("cannot keep keys and users up to date: " + loop.error().context);
    loop_ = *std::move(loop);
    watches_ = std::make_unique<Watches>(*loop_, config.resolver, book_, say_);
    thread_ = std::thread([this] { loop_->run(); });
  }
  std::string folder = config.access.data_folder;
  if (folder.empty() && config.control) folder = config.control->data_folder;
  loop_->post([this, folder = std::move(folder)] {
    watches_->store_in(folder);
    watches_->look();
  });
}

void KeyKeeper::await_first_fetches() {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  for (const std::shared_ptr<KeySource>& source : book_.all()) source->await_first_attempt(end);
}

std::size_t KeyKeeper::failing() {
  const std::vector<std::shared_ptr<KeySource>> sources = book_.all();
  return static_cast<std::size_t>(std::count_if(
      sources.begin(), sources.end(), [](const auto& source) { return !source->problem().empty(); }));
}

}  // namespace meridian::edge
