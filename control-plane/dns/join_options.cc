// The part of join_setup.h that reading the command line needs.
#include <algorithm>
#include <utility>

#include "config/check/check_parts.h"
#include "config/load/command_line.h"
#include "control-plane/dns/join_setup.h"
#include "lib/base/state_folder.h"
#include "lib/net/socket/local_address.h"

namespace meridian::name_server {
namespace {

// Returns the address to listen on, or an invalid one. It is never the wildcard address, because a local
// resolver often has port 53 on a loopback address.
SocketAddress derive_listen_address(const std::vector<std::string>& servers) {
  if (const SocketAddress own = config::local_address_towards_servers(servers); own.is_valid()) return own;
  if (const SocketAddress own = default_local_address(); !config::is_loopback(own)) return own;
  // The control plane's name may not resolve, which must not keep the saved zone from being served.
  std::vector<SocketAddress> all = addresses_of_machine();
  std::erase_if(all,
                [](const SocketAddress& each) { return config::is_loopback(each) || is_link_local(each); });
  return all.empty() ? SocketAddress() : std::ranges::min(all, {}, &SocketAddress::family);
}

}  // namespace

Result<DnsJoinPlan> complete_dns_config(const DnsJoinFlags& flags, config::DnsConfig& config) {
  constexpr std::uint16_t kDnsPort = 53;
  Result<config::GivenJoinToken> token = config::read_join_token(flags.join, wire::JoinRole::kNameServer);
  if (!token) return Failure(token.error());
  Result<std::string> name = config::name_or_host_name(flags.join.name);
  if (!name) return Failure(name.error());
  config::DnsControlConfig& control = config.control ? *config.control : config.control.emplace();
  auto servers = config::choose_join_servers(flags.join, control.servers, *token);
  if (!servers) return Failure(servers.error());
  control.servers = *std::move(servers);
  if (!flags.join.data_folder.empty()) control.data_folder = flags.join.data_folder;
  if (control.data_folder.empty()) control.data_folder = default_state_folder("meridian-dns");
  if (!flags.join.ca_file.empty()) control.ca_file = flags.join.ca_file;
  DnsJoinPlan plan{*std::move(token), *std::move(name), control.ca_file};
  // With neither a CA file nor a fingerprint, the control nodes have certificates of a public CA.
  if (control.ca_file.empty() && !plan.token.parts.fingerprint.empty())
    control.ca_file = stored_authority_path(control.data_folder);
  control.token_file = control.data_folder + "/name-server.token";

  std::string problem = config::parse_address_option("--admin", flags.admin, config.admin);
  if (!flags.listen.empty()) config.listen.clear();
  for (std::size_t i = 0; problem.empty() && i < flags.listen.size(); ++i)
    problem = config::parse_address_option("--listen", flags.listen[i], config.listen.emplace_back().address);
  if (!problem.empty()) return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(problem));
  if (config.listen.empty()) {
    SocketAddress own = derive_listen_address(control.servers);
    // The machine may still be booting. A restart finds the address, whereas a loopback listener would stay.
    if (!own.is_valid())
      return fail(ErrorCode::kUnavailable, ErrorSource::kOperator,
                  "this machine has no route to the control plane yet, so its address is unknown; retry, or "
                  "give --listen");
    own.set_port(kDnsPort);
    plan.derives_address = true;
    config.listen.emplace_back().address = own;
  }
  return plan;
}

}  // namespace meridian::name_server
