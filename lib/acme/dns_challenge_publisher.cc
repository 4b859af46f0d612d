#include "lib/acme/dns_challenge_publisher.h"

#include <algorithm>
#include <utility>

#include "lib/acme/txt_record_probe.h"

namespace meridian::acme {
namespace {

std::string challenge_owner_name(const Record& wildcard) {
  return "_acme-challenge" + wildcard.name.substr(1);
}

bool is_in_fleet_zone(const DnsSettings& settings, std::string_view name) {
  return std::any_of(settings.zones.begin(), settings.zones.end(),
                     [name](const std::string& zone) { return is_subdomain(name, zone); });
}

std::string fleet_zone_hint(const DnsSettings& settings, const std::string& owner) {
  if (settings.zones.empty() || is_in_fleet_zone(settings, owner))
    return "check that the zone is delegated to meridian-dns, and that all name servers run this release";
  return "publish this record: " + owner + ". CNAME _acme-challenge." + settings.zones.front() + ".";
}

}  // namespace

DnsChallengePublisher::DnsChallengePublisher(Dependencies parts)
    : deps_(std::move(parts)), hooks_(deps_.loop) {}

DnsChallengePublisher::~DnsChallengePublisher() = default;

bool DnsChallengePublisher::is_served_by_fleet(const DnsSettings& settings, std::string_view name) const {
  return name.starts_with("_acme-challenge.") && is_in_fleet_zone(settings, name) && deps_.has_name_servers();
}

DnsChallengePublisher::Handle DnsChallengePublisher::publish(const DnsSettings& settings,
                                                             const Record& record, Done done) {
  const std::string owner = challenge_owner_name(record);
  if (settings.hook.empty()) {
    done({"", fleet_zone_hint(settings, owner)});
    return nullptr;
  }
  auto probe = std::make_shared<TxtRecordProbe>(deps_.loop, deps_.resolver, settings.nameserver);
  probe->follow_aliases(
      owner, [this, settings, weak = std::weak_ptr(probe), done = std::move(done),
              value = dns_challenge_value(record.order.challenge)](const std::string& name) {
        if (is_served_by_fleet(settings, name)) return done({"", fleet_zone_hint(settings, name)});
        run_hook(settings, "present", name, value, [=](const std::string& error) {
          const Handle alive = weak.lock();
          if (alive == nullptr) return;
          // A hook may refuse a record that it has added for an earlier attempt, so one lookup follows a
          // failure.
          alive->wait_for_value(name, value, error.empty() ? settings.timeout_ms : 0, [=](bool is_visible) {
            if (is_visible) return done({});
            done({error, "the TXT record " + name + " was not visible from here within `acme.dns_timeout`"});
          });
        });
      });
  return probe;
}

void DnsChallengePublisher::clean_up(const DnsSettings& settings, const Record& record) {
  if (settings.hook.empty() || !has_dns_challenge(record) ||
      cleanups_.size() == HookRunner::kMaxQueuedCommands)
    return;
  cleanups_.push_front(std::make_shared<TxtRecordProbe>(deps_.loop, deps_.resolver, settings.nameserver));
  cleanups_.front()->follow_aliases(
      challenge_owner_name(record),
      [this, settings, lookup = cleanups_.begin(),
       value = dns_challenge_value(record.order.challenge)](const std::string& name) {
        cleanups_.erase(lookup);
        if (is_served_by_fleet(settings, name)) return;
        run_hook(settings, "cleanup", name, value, [this](const std::string& error) {
          if (!error.empty()) deps_.logger.warning("cannot remove a TXT record of DNS-01: " + error);
        });
      });
}

void DnsChallengePublisher::run_hook(const DnsSettings& settings, const std::string& action,
                                     const std::string& name, const std::string& value,
                                     const std::function<void(const std::string&)>& done) {
  const std::string command = "`" + settings.hook + " " + action + " " + name + ".` ";
  const auto report = [command, done](const std::string& error) {
    done(error.empty() ? error : sanitize_text(command + error));
  };
  if (!hooks_.enqueue({{settings.hook, action, name + ".", value}, settings.timeout_ms, report}))
    report("was not run, because too many calls are waiting");
}

}  // namespace meridian::acme
