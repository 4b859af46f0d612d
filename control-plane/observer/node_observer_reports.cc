#include "control-plane/observer/node_observer_reports.h"

#include <optional>
#include <utility>

#include "lib/base/private_file.h"

namespace meridian::control {
namespace {

Result<probe::MessageCipher> load_message_cipher(const std::string& file) {
  const Result<std::optional<std::string>> text = read_private_file(file);
  if (!text) return Failure(text.error());
  Result<probe::MessageCipher> seal = probe::MessageCipher::parse(text->value_or(""));
  if (!seal) return fail(ErrorCode::kInvalid, ErrorSource::kOperator, file + ": " + seal.error().context);
  return seal;
}

}  // namespace

Result<std::unique_ptr<probe::NodeObserver>> create_node_observer(std::string program,
                                                                  const config::ObserveConfig& config,
                                                                  const std::string& secret_file,
                                                                  bool trusts_regions,
                                                                  probe::NodeObserver::Dependencies parts) {
  probe::NodeObserver::Options options{
      std::move(program), {config::observer_name(config), config.region}, {}, trusts_regions};
  if (!config.neighbours.empty()) {
    Result<probe::MessageCipher> seal = load_message_cipher(secret_file);
    if (!seal) return Failure(seal.error());
    options.neighbours.emplace(probe::NeighbourGossip::Options{
        options.self, config.listen, config::neighbour_observer_addresses(config), *std::move(seal)});
  }
  return probe::NodeObserver::create(std::move(options), std::move(parts));
}

std::vector<ObserverReport> collect_node_observer_reports(probe::NodeObserver& observer) {
  std::vector<ObserverReport> reports;
  for (const probe::NodeObserver::NodeReport& voice : observer.collect_health_reports()) {
    auto report = make_observer_report(voice.member.name, voice.member.region, voice.view, voice.age_ms);
    if (!report) continue;
    report->is_edge = false;
    reports.push_back(*std::move(report));
  }
  return reports;
}

}  // namespace meridian::control
