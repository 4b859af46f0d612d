#include "config/yaml/yaml_tree.h"

#include <algorithm>
#include <utility>

#include "config/yaml/yaml_reader.h"

namespace meridian::config {
namespace {

YamlTree tree_of_node(const YAML::Node& node, std::size_t depth = 0) {
  // Aliases can nest thousands of levels. No valid key is this deep, so the reader reports an outer value.
  constexpr std::size_t kMaxDepth = 32;
  if (depth > kMaxDepth) return {};
  if (node.IsScalar()) return YamlTree::scalar(node.Scalar());
  YamlTree tree;
  if (node.IsSequence()) {
    tree = YamlTree::list();
    for (const YAML::Node& item : node) tree.items.push_back(tree_of_node(item, depth + 1));
  } else if (node.IsMap()) {
    tree = YamlTree::map();
    for (const auto& entry : node) {
      tree.keys.push_back(entry.first.Scalar());
      tree.items.push_back(tree_of_node(entry.second, depth + 1));
    }
  }
  return tree;
}

void emit_tree(const YamlTree& tree, YAML::Emitter& out) {
  const auto is_scalar = [](const YamlTree& item) { return item.kind == YamlTree::Kind::kScalar; };
  switch (tree.kind) {
    case YamlTree::Kind::kNull:
      out << YAML::Null;
      return;
    case YamlTree::Kind::kScalar:
      out << tree.text;
      return;
    case YamlTree::Kind::kList:
      if (std::all_of(tree.items.begin(), tree.items.end(), is_scalar)) out << YAML::Flow;
      out << YAML::BeginSeq;
      for (const YamlTree& item : tree.items) {
        // Quote scalars that contain ":" or "?". In a flow list, some parsers misread an unquoted IPv6
        // address as a mapping.
        if (is_scalar(item) && item.text.find_first_of(":?") != std::string::npos) out << YAML::DoubleQuoted;
        emit_tree(item, out);
      }
      out << YAML::EndSeq;
      return;
    case YamlTree::Kind::kMap:
      break;
  }
  if (tree.items.empty()) out << YAML::Flow;
  out << YAML::BeginMap;
  for (std::size_t i = 0; i < tree.items.size(); ++i) {
    out << YAML::Key << tree.keys[i] << YAML::Value;
    emit_tree(tree.items[i], out);
  }
  out << YAML::EndMap;
}

}  // namespace

YamlTree YamlTree::scalar(std::string text) { return {Kind::kScalar, std::move(text), {}, {}}; }

YamlTree YamlTree::list(const std::vector<std::string>& texts) {
  YamlTree tree{Kind::kList, "", {}, {}};
  for (const std::string& each : texts) tree.items.push_back(scalar(each));
  return tree;
}

YamlTree YamlTree::map() { return {Kind::kMap, "", {}, {}}; }

const YamlTree* YamlTree::find(std::string_view key) const {
  const auto found = std::find(keys.begin(), keys.end(), key);
  return found == keys.end() ? nullptr : &items[static_cast<std::size_t>(found - keys.begin())];
}

YamlTree* YamlTree::find(std::string_view key) {
  return const_cast<YamlTree*>(std::as_const(*this).find(key));
}

YamlTree& YamlTree::set(std::string_view key, YamlTree value) {
  if (kind != Kind::kMap) *this = map();
  if (YamlTree* const old = find(key)) return *old = std::move(value);
  keys.emplace_back(key);
  return items.emplace_back(std::move(value));
}

bool YamlTree::erase(std::string_view key) {
  const auto found = std::find(keys.begin(), keys.end(), key);
  if (found == keys.end()) return false;
  items.erase(items.begin() + (found - keys.begin()));
  keys.erase(found);
  return true;
}

Result<YamlTree> parse_yaml_tree(std::string_view text, const std::string& name) {
  Diagnostics problems(name);
  const YAML::Node root = parse_yaml_document(text, problems);
  if (problems.empty()) return tree_of_node(root);
  return to_config_failure(problems);
}

Result<std::string> read_yaml_text(const std::string& path) { return read_file(path); }

YamlTree to_yaml_tree(const YAML::Node& node) { return tree_of_node(node); }

std::string to_yaml(const YamlTree& tree) {
  YAML::Emitter out;
  emit_tree(tree, out);
  return std::string(out.c_str(), out.size()) + "\n";
}

}  // namespace meridian::config
