#include "config/load/incremental_site_reader.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "config/load/parsed_site_list.h"
#include "config/load/site_list_layout.h"
#include "config/load/site_parse_cache.h"
#include "lib/base/hash.h"

namespace meridian::config {
namespace {

// A document with the text around the sites and some of the sites, each between two markers.
class SiteBatch {
 public:
  struct Piece {
    std::size_t site = 0;
    std::size_t offset = 0;  // in the batch's text
    YAML::Node node = {};
  };

  SiteBatch(const SiteListLayout& layout, std::span<const std::size_t> sites) : text_(layout.before) {
    const auto add_marker = [&] {
      if (!layout.is_flow) text_.append(layout.indent, ' ').append("- ");
      markers_.push_back(text_.size());
      text_.append(kMarker).append(layout.is_flow ? "" : "\n");
    };
    add_marker();
    for (const std::size_t site : sites) {
      if (layout.is_flow) text_ += ',';
      pieces_.push_back({site, text_.size()});
      text_.append(layout.sites[site]);
      if (layout.is_flow || !text_.ends_with('\n')) text_ += layout.is_flow ? ',' : '\n';
      add_marker();
    }
    after_offset_ = text_.size();
    lines_ = TextLineIndex(text_.append(layout.after));
  }

  // Returns false unless the list `sites` consists of exactly the markers, with a mapping between each two.
  bool parse() {
    Diagnostics problems("");
    document_.reset(parse_yaml_document(text_, problems));
    if (!problems.empty()) return false;
    const YAML::Node list = std::as_const(document_)["sites"];
    if (!list.IsDefined() || !list.IsSequence() || list.size() != markers_.size() + pieces_.size())
      return false;
    std::size_t i = 0;
    for (const YAML::Node& element : list) {
      if (i % 2 == 1) {
        if (!element.IsMap()) return false;
        pieces_[i / 2].node.reset(element);
      } else if (!element.IsScalar() || element.Scalar() != kMarker ||
                 offset_of(to_file_position(element)) != markers_[i / 2]) {
        return false;
      }
      ++i;
    }
    return true;
  }

  const YAML::Node& document() const { return document_; }
  const std::vector<Piece>& pieces() const { return pieces_; }
  std::size_t after_offset() const { return after_offset_; }
  std::size_t offset_of(FilePosition position) const { return lines_.offset_of(position); }

 private:
  static constexpr std::string_view kMarker = "x";

  std::string text_;
  std::vector<std::size_t> markers_;  // offsets in `text_`
  std::vector<Piece> pieces_;
  std::size_t after_offset_ = 0;
  TextLineIndex lines_{""};
  YAML::Node document_;
};

// One call of read_sites_incrementally(). Each step returns false to give up.
class IncrementalSiteReader {
 public:
  IncrementalSiteReader(std::string_view text, SiteListLayout layout, const ConfigReadState& state)
      : text_(text),
        layout_(std::move(layout)),
        reader_(state),
        list_(std::make_shared<ParsedSiteList>(ParsedSiteList{TextLineIndex(text)})) {}

  bool read(const RootReader& read_root, Diagnostics& problems) {
    SiteBatch rest(layout_, {});
    if (!rest.parse() || rest.document()["include"].IsDefined()) return false;
    if (may_have_variable(layout_.before) || may_have_variable(layout_.after))
      reader_.expand_variables(rest.document(), "");
    reader_.state().separately_read_sites = layout_.sites.size();
    YamlMappingReader root(reader_.state(), rest.document(), "");
    std::vector<SiteConfig>& sites = read_root(root);
    root.report_unknown_keys();
    if (reader_.has_failed()) return false;
    const Diagnostics::Notes root_notes = reader_.take_notes();
    generation_ = make_site_generation(reader_.state());
    generation_->text_hash = hash_bytes(text_);
    generation_->is_flow = layout_.is_flow;
    SiteSizeBudget budget(rest.document());
    if (!find_cached_sites(budget) || !parse_missing_sites(budget)) return false;

    for (const auto& [value, replacement] : root_notes.replacements)
      problems.replace_quoted_value(value, replacement);
    for (const Diagnostics::Notes::Note& note : root_notes.placed) {
      std::size_t offset = rest.offset_of(note.place);
      if (offset >= rest.after_offset()) offset += offset_in_text(layout_.after) - rest.after_offset();
      const FilePosition place = note.place.line == 0 ? note.place : list_->lines.position_at(offset);
      if (note.warning.empty())
        problems.record_position(note.path, place);
      else
        problems.warn_at(place, note.path, note.warning);
    }
    list_->replay(sites, problems);
    generation_->sites.reserve(keys_.size());
    for (std::size_t i = 0; i < keys_.size(); ++i) generation_->sites.emplace(keys_[i], list_->sites[i]);
    process_site_parse_cache().add_generation(std::move(generation_), missing_.size());
    problems.set_parsed_sites(std::move(list_));
    return true;
  }

 private:
  // A parsed document needs about 100 times the memory of its text.
  static constexpr std::size_t kBatchBytes = std::size_t{64} * 1024;

  std::size_t offset_in_text(std::string_view piece) const {
    return static_cast<std::size_t>(piece.data() - text_.data());
  }

  bool find_cached_sites(SiteSizeBudget& budget) {
    // The variables of a node are expanded once, but each of its aliases may be in another batch.
    if (may_have_yaml_anchor(layout_.before) && may_have_variable(layout_.before)) return false;
    const SiteParseCache::Generations known = process_site_parse_cache().generations_like(*generation_);
    std::uint64_t anchors = may_have_yaml_anchor(layout_.before) ? hash_bytes(layout_.before) : 1;
    list_->anchor_offsets = {0};
    for (const std::string_view text : layout_.sites) {
      const std::size_t site = keys_.size();
      keys_.push_back(hash_bytes(text, may_have_yaml_alias(text) ? anchors : 0));
      list_->site_offsets.push_back(offset_in_text(text));
      if (may_have_yaml_anchor(text)) {
        if (may_have_variable(text)) return false;
        anchors = hash_bytes(text, anchors);
        anchor_sites_.push_back(site);
        list_->anchor_offsets.push_back(offset_in_text(text));
      }
      std::shared_ptr<const ParsedSite>& parsed = list_->sites.emplace_back();
      for (const auto& each : known) {
        if (each == nullptr || parsed != nullptr) continue;
        const auto found = each->sites.find(keys_.back());
        if (found != each->sites.end() && found->second->text == text) parsed = found->second;
      }
      if (parsed == nullptr)
        missing_.push_back(site);
      else if (!budget.consume(parsed->size))
        return false;
    }
    // An alias after the list may refer to an anchor of a site, which a batch may lack.
    return anchor_sites_.empty() || !may_have_yaml_alias(layout_.after);
  }

  bool parse_missing_sites(SiteSizeBudget& budget) {
    // Each batch repeats some text. Making it at least that large keeps the total linear.
    std::size_t repeated_bytes = layout_.before.size() + layout_.after.size();
    for (const std::size_t site : anchor_sites_) repeated_bytes += layout_.sites[site].size();
    for (auto next = missing_.begin(); next != missing_.end();) {
      std::vector<std::size_t> sites;
      std::size_t needs_anchors_before = 0;
      for (std::size_t bytes = 0; next != missing_.end() && bytes < kBatchBytes + repeated_bytes; ++next) {
        sites.push_back(*next);
        bytes += layout_.sites[*next].size();
        if (may_have_yaml_alias(layout_.sites[*next])) needs_anchors_before = *next;
      }
      sites.insert(sites.end(), anchor_sites_.begin(),
                   std::lower_bound(anchor_sites_.begin(), anchor_sites_.end(), needs_anchors_before));
      std::sort(sites.begin(), sites.end());
      sites.erase(std::unique(sites.begin(), sites.end()), sites.end());
      SiteBatch batch(layout_, sites);
      if (!batch.parse()) return false;
      for (const SiteBatch::Piece& piece : batch.pieces()) {
        if (list_->sites[piece.site] == nullptr && !read_site(batch, piece, budget)) return false;
      }
    }
    return true;
  }

  bool read_site(const SiteBatch& batch, const SiteBatch::Piece& piece, SiteSizeBudget& budget) {
    const std::string_view text = layout_.sites[piece.site];
    if (may_have_variable(text)) reader_.expand_variables(piece.node, SiteNodeReader::kSitePath);
    std::shared_ptr<ParsedSite> site = reader_.read_site(piece.node, budget, [&](FilePosition place) {
      return locate(batch, piece.site, batch.offset_of(place));
    });
    if (site == nullptr) return false;
    site->text = text;
    list_->sites[piece.site] = std::move(site);
    return true;
  }

  // Converts an offset in the batch to one in the text of `site`, or in a text with anchors.
  std::optional<ParsedSite::Note> locate(const SiteBatch& batch, std::size_t site, std::size_t offset) const {
    if (offset < layout_.before.size()) return ParsedSite::Note{"", 0, static_cast<std::uint32_t>(offset)};
    const auto next = std::partition_point(batch.pieces().begin(), batch.pieces().end(),
                                           [&](const auto& piece) { return piece.offset <= offset; });
    if (next == batch.pieces().begin()) return std::nullopt;
    const SiteBatch::Piece& piece = *(next - 1);
    if (offset - piece.offset >= layout_.sites[piece.site].size()) return std::nullopt;
    ParsedSite::Note note{"", ParsedSite::Note::kOwnText, static_cast<std::uint32_t>(offset - piece.offset)};
    if (piece.site == site) return note;
    const auto anchor = std::lower_bound(anchor_sites_.begin(), anchor_sites_.end(), piece.site);
    if (anchor == anchor_sites_.end() || *anchor != piece.site) return std::nullopt;
    note.piece = static_cast<std::uint32_t>(anchor - anchor_sites_.begin()) + 1;
    return note;
  }

  const std::string_view text_;
  const SiteListLayout layout_;
  SiteNodeReader reader_;
  std::shared_ptr<ParsedSiteList> list_;
  std::shared_ptr<SiteParseCache::Generation> generation_;
  std::vector<std::uint64_t> keys_;        // of each site in a generation
  std::vector<std::size_t> anchor_sites_;  // the sites that may define an anchor
  std::vector<std::size_t> missing_;       // the sites that the cache does not have
};

}  // namespace

bool read_sites_incrementally(std::string_view text, ConfigReadState& state, const RootReader& read_root) {
  if (text.size() > kMaxFileBytes) return false;
  std::optional<SiteListLayout> layout = find_site_list(text);
  const SiteParseCache& cache = process_site_parse_cache();
  if (!layout || layout->sites.size() < (cache.is_pinned(text) ? 1 : cache.min_sites())) return false;
  if (layout->is_flow && !fits_yaml_lookahead(text)) return false;
  return IncrementalSiteReader(text, *std::move(layout), state).read(read_root, state.problems);
}

}  // namespace meridian::config
