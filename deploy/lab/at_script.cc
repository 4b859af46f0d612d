#include "deploy/lab/at_script.h"

#include <sys/stat.h>

#include "deploy/lab/state_folder.h"

namespace meridian::lab {
namespace {

// Quotes text as a single literal shell word.
std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

}  // namespace

Result<void> write_at_script(const LabLayout& layout, const LabPaths& folders,
                             const std::vector<LabNetwork>& networks) {
  std::string script =
      "#!/bin/sh\n"
      "# Written by meridian-lab. Runs a command in a region or in a place, such as: at berlin curl -i URL\n"
      "RESOLVER=\ncase $1 in\n";
  for (const LabNetwork& network : networks) {
    script += "  " + network.name() + ") network=" + network.namespace_path();
    if (const auto resolvers = layout.find_services(ServiceRole::kResolver, network.index());
        !resolvers.empty()) {
      const std::string file = folders.state + "/" + network.name() + ".resolv.conf";
      auto written = replace_file_atomically(file, "nameserver " + resolvers.front()->ipv4() + "\n");
      if (!written) return written;
      script += " RESOLVER=" + shell_word(file);
    }
    script += " ;;\n";
  }
  script +=
      "  *) echo \"usage: $0 REGION|PLACE COMMAND...\" >&2; exit 2 ;;\n"
      "esac\nshift\nMERIDIAN_LOGIN=" +
      shell_word(folders.login_file()) + "\nPATH=" + shell_word(folders.programs) +
      ":$PATH\n"
      "export RESOLVER MERIDIAN_LOGIN PATH\n" +
      (layout.world.https ? "export CURL_CA_BUNDLE=" + shell_word(folders.site_ca_file()) + "\n" : "") +
      "[ -n \"$RESOLVER\" ] || exec nsenter --net=\"$network\" \"$@\"\n"
      "exec nsenter --net=\"$network\" unshare --mount sh -c '\n"
      "  mount --bind \"$RESOLVER\" /etc/resolv.conf && exec \"$@\"' sh \"$@\"\n";
  const std::string path = folders.state + "/at";
  auto written = replace_file_atomically(path, script);
  if (written) chmod(path.c_str(), 0700);
  return written;
}

}  // namespace meridian::lab
