#include "edge/certificates/node_roll.h"

#include <algorithm>
#include <utility>

#include "lib/acme/messages.h"
#include "lib/wire/json.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kReportsPerRoll = 5;

}  // namespace

NodeRoll::NodeRoll(Parts parts)
    : parts_(std::move(parts)),
      again_ms_(kReportsPerRoll * parts_.link.report_interval_ms),
      nodes_(parts_.servers.size()),
      timer_(parts_.loop, [this] {
        timer_.arm(again_ms_);
        for (std::size_t i = 0; i < nodes_.size(); ++i) tell(i);
      }) {
  tell_soon();
}

bool NodeRoll::may_ask() const {
  return !parts_.holding.thumbprint.empty() ||
         std::all_of(nodes_.begin(), nodes_.end(), [](const Node& node) { return node.understands; });
}

std::string NodeRoll::obstacle() const {
  if (may_ask()) return {};
  const auto found =
      std::find_if(nodes_.begin(), nodes_.end(), [](const Node& node) { return !node.obstacle.empty(); });
  return found == nodes_.end() ? "" : acme::printable(found->obstacle);
}

void NodeRoll::tell(std::size_t index) {
  Node& node = nodes_[index];
  node.wants_more = node.running != nullptr;
  if (node.wants_more) return;
  http::ClientRequest request;
  request.method = "POST";
  request.target = kRoute;
  request.fields = parts_.servers.fields();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = parts_.link.timeout_ms;
  const Holding& holding = parts_.holding;
  wire::JsonWriter writer(request.body);
  writer.begin_object().key("has").begin_object().key("era").number(holding.era);
  writer.key("revision").number(holding.revision).key("thumbprint").string(holding.thumbprint);
  writer.key("waits_for").string(obstacle()).key("again_ms").integer(again_ms_).end_object().end_object();
  node.running = parts_.servers.at(index).send(
      std::move(request),
      [this, index](const Result<http::ClientResponse>& answer) { on_answer(index, answer); });
}

// A node that is away stays what it was.
void NodeRoll::on_answer(std::size_t index, const Result<http::ClientResponse>& answer) {
  const std::string before = obstacle();
  const bool could_ask = may_ask();
  Node& node = nodes_[index];
  node.running.reset();
  const std::string name = "the control node " + parts_.servers.url(index);
  if (answer && answer->status == 200) {
    node.understands = true;
    node.obstacle.clear();
  } else if (answer && answer->status == 404) {
    node.understands = false;
    node.obstacle = name + " runs a release that does not support `acme`; upgrade it";
  } else if (!node.understands && node.obstacle.empty()) {
    node.obstacle = name +
                    " has not confirmed that it supports `acme`; start it with the cluster key, or remove it "
                    "from `control.servers`";
  }
  if (const std::string now = obstacle(); now != before) {
    if (!now.empty()) parts_.say("the fleet orders no certificates yet: " + now);
    tell_soon();
  }
  if (node.wants_more) tell(index);
  if (!could_ask && may_ask()) parts_.opened();
}

}  // namespace meridian::edge
