#include "control-plane/observer/node_observer_reports.h"

#include <optional>
#include <utility>

#include "lib/base/private_file.h"

namespace meridian::control {
namespace {

Result<probe::GossipMessageCipher> load_message_cipher(const std::string& file) {
  const Result<std::optional<std::string>> text = read_private_file(file);
  if (!text) return Failure(text.error());
  Result<probe::GossipMessageCipher> seal = probe::GossipMessageCipher::parse(text->value_or(""));
  if (!seal) return fail(ErrorCode::kInvalid, ErrorSource::kOperator, file + ": " + seal.error().context);
  return seal;
}

}  // namespace

Result<std::unique_ptr<probe::GossipingHealthObserver>> create_node_observer(
    std::string program, const config::ObserveConfig& config, const std::string& secret_file,
    probe::GossipingHealthObserver::Dependencies parts) {
  probe::GossipingHealthObserver::Options options{
      std::move(program), {config::observer_name(config), config.region}, {}};
  if (!config.neighbours.empty()) {
    Result<probe::GossipMessageCipher> seal = load_message_cipher(secret_file);
    if (!seal) return Failure(seal.error());
    options.neighbours.emplace(probe::NeighbourGossip::Options{
        options.self, config.listen, config::neighbour_observer_addresses(config), *std::move(seal)});
  }
  return probe::GossipingHealthObserver::create(std::move(options), std::move(parts));
}

std::vector<verdicts::ObserverReport> collect_node_observer_reports(
    probe::GossipingHealthObserver& observer) {
  std::vector<verdicts::ObserverReport> reports;
  for (const probe::GossipingHealthObserver::NodeReport& voice : observer.collect_health_reports()) {
    auto report =
        verdicts::make_node_report(voice.member.name, voice.member.region, voice.view, voice.age_ms);
    if (report) reports.push_back(*std::move(report));
  }
  for (const auto& [edge, view, age_ms] : observer.collect_edge_reports()) {
    if (auto report = verdicts::make_observer_report(edge.name, edge.region, view, age_ms))
      reports.push_back(*std::move(report));
  }
  return reports;
}

}  // namespace meridian::control
