#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/base/result.h"

namespace meridian {

// A control node's response to `GET /v1/nodes`.
struct NodeDescription {
  std::string instance;            // differs between processes; "" if the response does not describe the node
  std::vector<std::string> nodes;  // the key `nodes` of its file
};
std::string serialize(const NodeDescription& description);
// Leaves out the addresses to which a machine must not send its credentials.
NodeDescription parse_node_description(std::string_view json);

// What an edge or a name server knows about the addresses of the control nodes.
struct KnownNodes {
  std::vector<std::string> configured;   // from the machine's file, flags or join token
  std::vector<std::string> listed = {};  // from the nodes that answered last
  std::vector<std::string> in_use = configured;

  // Returns each address once, in the order of preference among the addresses of one node.
  std::vector<std::string> candidates() const;
  // Takes the responses of the candidates; a silent one has no entry. Afterwards, exactly one address of each
  // answering node is in use. A silent address stays as it was, unless the list shows that it is obsolete.
  void update(const std::map<std::string, NodeDescription>& responses);

  bool operator==(const KnownNodes&) const = default;
};

// The known nodes of one process, which its threads share and its next start reads. Thread-safe.
class ControlNodeAddresses {
 public:
  // Continues with what is saved in `folder`, unless `configured` has changed since. "" saves nothing.
  explicit ControlNodeAddresses(std::vector<std::string> configured, const std::string& folder = "");

  KnownNodes known() const EXCLUDES(mutex_);
  std::vector<std::string> in_use() const EXCLUDES(mutex_);
  // Returns the addresses in use in turn. There must be one.
  std::string url_for_attempt(std::size_t attempt) const {
    const std::vector<std::string> urls = in_use();
    return urls[attempt % urls.size()];
  }
  void set_known(KnownNodes known) EXCLUDES(mutex_);
  [[nodiscard]] Result<void> save() const;

 private:
  const std::string path_;
  // Held while the addresses are copied.
  mutable Mutex mutex_;
  KnownNodes known_ GUARDED_BY(mutex_);
};

}  // namespace meridian
