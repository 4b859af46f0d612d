#include "control-plane/cli/cluster/recovery_commands.h"

#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "lib/recovery/messages.h"

namespace meridian::cli {
namespace {

constexpr const char* kLostTokensNote =
    "Tokens are not compared. Those revoked since the backup are valid again: check `meridian token list` "
    "and `meridian join-token list`.\n";

std::string describe_held_state(const wire::Json& state) {
  constexpr std::size_t kMaxNamed = 10;
  const std::string id = json_member_text(state, "id");
  const std::vector<wire::Json>& holders = recovery::member_of(state, "holders").items();
  std::string title = "State " + id + " is held by ";
  for (std::size_t i = 0; i < holders.size() && i < kMaxNamed; ++i)
    title.append(i == 0 ? "" : ", ") += holders[i].text();
  if (holders.size() > kMaxNamed) title += " and " + std::to_string(holders.size() - kMaxNamed) + " more";
  std::vector<std::vector<std::string>> rows = {{"DIFFERENCE", "IN THE FLEET", "IN THE LOG"}};
  for (const wire::Json& each : recovery::member_of(state, "differences").items())
    rows.push_back(
        {json_member_text(each, "subject"), json_member_text(each, "fleet"), json_member_text(each, "log")});
  return replace_control_chars(title, '?') + ".\n\n" + format_table(rows) + "\n" +
         format_table({{"To write this state to the log:", "meridian recovery keep " + id},
                       {"To return the fleet to the log:", "meridian recovery discard " + id}}) +
         "\n";
}

}  // namespace

Result<void> show_recovery(ApiSession& session, const CliOptions& options) {
  const auto answer = session.request_json("GET", "/v1/recovery");
  if (!answer) return Failure(answer.error());
  const std::vector<wire::Json>& states = recovery::member_of(*answer, "states").items();
  std::string text = states.size() > 1 ? "The fleet holds several states. The newest comes first.\n\n" : "";
  for (const wire::Json& state : states) text += describe_held_state(state);
  text += states.empty() ? "No edge or name server reports a state that the log lacks.\n" : kLostTokensNote;
  print(options.json ? answer->to_text() + "\n" : text);
  return {};
}

Result<void> decide_recovery(ApiSession& session, const CliOptions& options) {
  const bool keeps = options.command == CliOptions::Command::kRecoveryKeep;
  std::string body;
  wire::JsonWriter writer(body);
  writer.begin_object().key("id").string(options.name).key("decision").string(keeps ? "keep" : "discard");
  writer.end_object();
  const auto answer = session.request_json("POST", "/v1/recovery", body);
  if (!answer) return Failure(answer.error());
  const std::string text =
      keeps ? "The log now has the fleet's state.\n" : "The fleet returns to the state of the log.\n";
  print(options.json ? answer->to_text() + "\n" : text + kLostTokensNote);
  return {};
}

void warn_of_restored_log(ApiSession& session) {
  // An older node has no such path.
  const auto answer = session.request_json("GET", "/v1/recovery");
  if (!answer || recovery::member_of(*answer, "states").items().empty()) return;
  std::fputs(
      "meridian: warning: this shows a restored log, while the fleet keeps its newer state; see `meridian "
      "recovery`\n",
      stderr);
}

Result<void> refuse_if_config_is_held(ApiSession& session) {
  const wire::Json answer = session.request_json("GET", "/v1/recovery").value_or(wire::Json());
  for (const wire::Json& state : recovery::member_of(answer, "states").items()) {
    for (const wire::Json& difference : recovery::member_of(state, "differences").items()) {
      if (recovery::member_of(difference, "subject").text() == "configuration")
        return make_user_error(
            "the restored log has this document, but the fleet runs a newer one; compare them with `meridian "
            "recovery`, and decide first");
    }
  }
  return {};
}

}  // namespace meridian::cli
