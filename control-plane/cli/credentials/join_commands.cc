#include "control-plane/cli/credentials/join_commands.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "lib/base/bounded_file.h"
#include "lib/base/private_file.h"
#include "lib/wire/fleet_join.h"

namespace meridian::cli {
namespace {

constexpr const char* kJoinTokensPath = "/v1/join-tokens";

std::string join_token_expiry(const wire::Json& token) {
  const wire::Json* const time = token.find("expires_ms");
  return format_utc_time(
      static_cast<std::int64_t>(time == nullptr ? 0 : time->number(INT64_MAX).value_or(0)));
}

std::string join_token_role(const CliOptions& options) { return options.join.name_servers ? "dns" : "edge"; }

std::string join_token_request_body(const CliOptions& options) {
  std::string body;
  wire::JsonWriter writer(body);
  writer.begin_object().key("name").string(options.name).key("role").string(join_token_role(options));
  if (!options.region.empty()) writer.key("region").string(options.region);
  if (options.for_ms) writer.key("life_ms").integer(*options.for_ms);
  writer.key("servers").begin_array();
  for (const std::string& url : options.servers) writer.string(url);
  writer.end_array().end_object();
  return body;
}

Result<void> accept_existing_join_token(const CliOptions& options, const wire::Json& token) {
  if (json_member_text(token, "role") != join_token_role(options) ||
      json_member_text(token, "region") != options.region)
    return make_user_error("the join token " + options.name + " exists with another role or region");
  if (!options.token_file.empty() && !has_join_token_file(options))
    return make_user_error("the join token " + options.name + " exists, but " + options.token_file +
                           " does not hold it, and it cannot be shown again; revoke it first");
  report_existing_entry(options, token);
  return {};
}

// A node without `nodes` names only the address at which it was asked, so the machines would depend on it.
Result<wire::Json> add_other_nodes(const wire::Json& made, const std::vector<std::string>& login_servers) {
  const std::string old_token = json_member_text(made, "token");
  Result<wire::ReusableJoinToken> token = wire::parse_reusable_join_token(old_token);
  if (!token || token->servers.size() != 1) return made;
  std::vector<std::string> servers;
  for (std::string url : login_servers) {
    if (url.ends_with('/')) url.pop_back();
    if (wire::is_join_server_url(url) && servers.size() < wire::kMaxJoinServers) servers.push_back(url);
  }
  if (!std::ranges::contains(servers, token->servers.front())) return made;
  token->servers = std::move(servers);
  std::string text = made.to_text();
  return wire::Json::parse(text.replace(text.find(old_token), old_token.size(), serialize(*token)));
}

Result<void> make_join_token(ApiSession& session, const CliOptions& options) {
  if (options.join.exist_ok) {
    const auto tokens = session.fetch_all_pages(kJoinTokensPath, "join_tokens");
    if (!tokens) return Failure(tokens.error());
    for (const wire::Json& token : *tokens) {
      if (json_member_text(token, "name") == options.name && json_member_text(token, "expired") != "true")
        return accept_existing_join_token(options, token);
    }
  }
  if (auto checked = check_join_token_file(options); !checked) return checked;
  auto made = session.request_json(
      "POST", kJoinTokensPath + std::string(options.is_new_region ? "?new_region=true" : ""),
      join_token_request_body(options));
  if (made && options.servers.empty()) made = add_other_nodes(*made, session.server_urls());
  if (!made) return Failure(made.error());
  return deliver_join_token(options, *made,
                            "Start each machine with `meridian-" + join_token_role(options) +
                                " --join TOKEN`. The token works until " + join_token_expiry(*made) +
                                " UTC, and is not shown again.");
}

Result<void> list_join_tokens(ApiSession& session, const CliOptions& options) {
  const auto answer = session.request_json("GET", kJoinTokensPath);
  if (!answer) return Failure(answer.error());
  std::vector<std::vector<std::string>> rows = {{"NAME", "ADMITS", "REGION", "EDGES", "EXPIRES (UTC)"}};
  const wire::Json* const tokens = answer->find("join_tokens");
  for (std::size_t i = 0; tokens != nullptr && i < tokens->items().size(); ++i) {
    const wire::Json& token = tokens->items()[i];
    const bool is_edge = json_member_text(token, "role") == "edge";
    const std::string region = json_member_text(token, "region");
    rows.push_back(
        {json_member_text(token, "name"), is_edge ? "edges" : "name servers",
         is_edge && region.empty() ? "any" : region, is_edge ? json_member_text(token, "edges") : "",
         join_token_expiry(token) + (json_member_text(token, "expired") == "true" ? " (expired)" : "")});
  }
  print(options.json ? answer->to_text() + "\n" : format_table(rows));
  return {};
}

}  // namespace

bool is_join_token_command(CliOptions::Command command) {
  return command >= CliOptions::Command::kJoinTokenMake && command <= CliOptions::Command::kJoinTokenRevoke;
}

Result<void> run_join_token_command(ApiSession& session, const CliOptions& options) {
  if (options.command == CliOptions::Command::kJoinTokenMake) return make_join_token(session, options);
  if (options.command == CliOptions::Command::kJoinTokenList) return list_join_tokens(session, options);
  const auto revoked = session.request_json("DELETE", kJoinTokensPath + ("/" + url_encode(options.name)));
  if (!revoked) return Failure(revoked.error());
  print(options.json ? revoked->to_text() + "\n"
                     : "the join token is revoked; machines that have joined stay in the fleet\n");
  return {};
}

bool has_join_token_file(const CliOptions& options) {
  return !options.token_file.empty() && read_first_line(options.token_file).value_or("").starts_with("mjt");
}

Result<void> check_join_token_file(const CliOptions& options) {
  if (options.token_file.empty()) return {};
  std::error_code error;
  const std::filesystem::path file = std::filesystem::absolute(options.token_file, error);
  const bool is_other_kind =
      std::filesystem::exists(file, error) && !std::filesystem::is_regular_file(file, error);
  if (options.token_file != "-" && !is_other_kind && ::access(file.parent_path().c_str(), W_OK | X_OK) == 0)
    return {};
  return make_user_error("--token-file " + options.token_file + ": must be a file in a writable folder");
}

Result<void> deliver_join_token(const CliOptions& options, const wire::Json& made,
                                const std::string& advice) {
  const std::string token = json_member_text(made, "token") + "\n";
  if (!options.token_file.empty()) {
    if (const auto written = write_private_file(options.token_file, token); !written)
      return make_user_error(written.error().context);
  }
  if (options.json) {
    print(made.to_text() + "\n");
    return {};
  }
  // Print only the token to standard output, so that it can be redirected to a file.
  std::fprintf(stderr, "%s\n", advice.c_str());
  print(options.token_file.empty() ? token : "wrote the join token to " + options.token_file + "\n");
  return {};
}

void report_existing_entry(const CliOptions& options, const wire::Json& entry) {
  if (options.json) return print(entry.to_text() + "\n");
  std::fprintf(stderr, "%s exists already; nothing was changed\n", options.name.c_str());
}

}  // namespace meridian::cli
