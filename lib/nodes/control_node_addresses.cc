#include "lib/nodes/control_node_addresses.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lib/base/private_file.h"
#include "lib/wire/fleet_join.h"
#include "lib/wire/json.h"

namespace meridian {
namespace {

using NodeUrls = std::vector<std::string>;

constexpr std::size_t kMaxListedNodes = 32;

void append_new_urls(NodeUrls& to, const NodeUrls& urls) {
  for (const std::string& url : urls) {
    if (!std::ranges::contains(to, url)) to.push_back(url);
  }
}

void write_node_urls(wire::JsonWriter& writer, std::string_view name, const NodeUrls& urls) {
  writer.key(name).begin_array();
  for (const std::string& url : urls) writer.string(url);
  writer.end_array();
}

NodeUrls read_node_urls(const Result<wire::Json>& json, std::string_view name) {
  NodeUrls urls;
  if (const wire::Json* const list = json ? json->find(name) : nullptr) {
    for (const wire::Json& url : list->items()) urls.push_back(url.text());
  }
  return urls;
}

KnownNodes read_known_nodes(NodeUrls configured, const std::string& path) {
  KnownNodes initial{std::move(configured)};
  const Result<wire::Json> json =
      wire::Json::parse(read_private_file(path).value_or(std::nullopt).value_or(""));
  KnownNodes saved{read_node_urls(json, "configured"), read_node_urls(json, "listed"),
                   read_node_urls(json, "in_use")};
  const bool is_valid = std::ranges::all_of(saved.candidates(), [&](const std::string& url) {
    return wire::is_join_server_url(url) || std::ranges::contains(initial.configured, url);
  });
  return is_valid && saved.configured == initial.configured && !saved.in_use.empty() ? saved : initial;
}

}  // namespace

std::string serialize(const NodeDescription& description) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("instance").string(description.instance);
  write_node_urls(writer, "nodes", description.nodes);
  writer.end_object();
  return text;
}

NodeDescription parse_node_description(std::string_view text) {
  const Result<wire::Json> json = wire::Json::parse(text);
  const wire::Json* const instance = json ? json->find("instance") : nullptr;
  NodeDescription description{instance == nullptr ? "" : instance->text(), {}};
  for (std::string& url : read_node_urls(json, "nodes")) {
    if (url.ends_with('/')) url.pop_back();
    if (wire::is_join_server_url(url) && description.nodes.size() < kMaxListedNodes)
      description.nodes.push_back(std::move(url));
  }
  return description;
}

// The configured addresses may be private ones, and are preferred. If they are too few to reach every node,
// one of them may be that of a load balancer, which leads to another node with each connection.
std::vector<std::string> KnownNodes::candidates() const {
  NodeUrls urls;
  if (configured.size() < listed.size()) append_new_urls(urls, listed);
  for (const NodeUrls* const more : {&configured, &listed, &in_use}) append_new_urls(urls, *more);
  return urls;
}

void KnownNodes::update(const std::map<std::string, NodeDescription>& responses) {
  const auto is_described = [&](const std::string& url) {
    return responses.contains(url) && !responses.at(url).instance.empty();
  };
  const NodeUrls asked = candidates();
  if (std::ranges::none_of(asked, is_described)) return;
  // The lists differ while the operator restarts the nodes one after the other.
  listed.clear();
  for (const std::string& url : asked) {
    if (is_described(url)) append_new_urls(listed, responses.at(url).nodes);
  }
  // While a listed node is silent, any silent configured address may be another one of that node.
  const bool is_list_confirmed = !listed.empty() && std::ranges::all_of(listed, is_described);
  std::set<std::string> instances;
  NodeUrls chosen;
  for (const std::string& url : candidates()) {
    const bool is_configured = std::ranges::contains(configured, url);
    const bool may_be_node = std::ranges::contains(listed, url) || (is_configured && !is_list_confirmed);
    // A node of an older release answers without a description.
    if (is_described(url) ? instances.insert(responses.at(url).instance).second
                          : (is_configured && responses.contains(url)) ||
                                (may_be_node && std::ranges::contains(in_use, url)))
      chosen.push_back(url);
  }
  if (!chosen.empty()) in_use = std::move(chosen);
}

ControlNodeAddresses::ControlNodeAddresses(std::vector<std::string> configured, const std::string& folder)
    : path_(folder.empty() ? "" : folder + "/control-nodes.json"),
      known_(read_known_nodes(std::move(configured), path_)) {}

KnownNodes ControlNodeAddresses::known() const {
  MutexLock lock(mutex_);
  return known_;
}

std::vector<std::string> ControlNodeAddresses::in_use() const {
  MutexLock lock(mutex_);
  return known_.in_use;
}

void ControlNodeAddresses::set_known(KnownNodes known) {
  MutexLock lock(mutex_);
  known_ = std::move(known);
}

Result<void> ControlNodeAddresses::save() const {
  if (path_.empty()) return {};
  const KnownNodes nodes = known();
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  write_node_urls(writer, "configured", nodes.configured);
  write_node_urls(writer, "listed", nodes.listed);
  write_node_urls(writer, "in_use", nodes.in_use);
  writer.end_object();
  return write_private_file(path_, text + "\n");
}

}  // namespace meridian
