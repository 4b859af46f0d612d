#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/rules/value_template.h"
#include "lib/base/error.h"

namespace meridian::config {

inline Error unacceptable_rewrite_error() {
  return {ErrorCode::kInvalid, ErrorSource::kClient, false,
          "the rewritten path has a segment of one or two dots, and apps read such paths in different ways"};
}

// Computes the path and query that an origin receives, from `rewrite`, `strip_prefix` and `index`. Immutable.
class TargetRewrite {
 public:
  TargetRewrite() = default;
  TargetRewrite(std::string_view rewrite, CapturePatterns patterns, std::string_view strip_prefix,
                std::string_view index);

  // The client's query is kept only if the template is derived from the client's path.
  static TargetRewrite for_further_attempt(std::string_view rewrite, const CapturePatterns& patterns,
                                           std::string_view index);

  // Returns true if the key `rewrite` with this text has an effect.
  static bool is_template(std::string_view rewrite) { return !rewrite.empty() && rewrite != "off"; }

  bool empty() const { return target_.empty() && prefix_.empty() && index_.empty(); }
  const std::string& stripped_prefix() const { return prefix_; }
  const ValueTemplate& target_template() const { return target_; }
  // Returns true if the result depends on more than the cache key, so that it is part of the variant key.
  bool is_keyed() const {
    return (target_.placeholders() & (kVariantPlaceholders | kClientPlaceholder)) != 0;
  }

  // Returns nullopt if the result has a ".." segment in any reading, or is no path. `sent_target` is the
  // client's spelling, which the result keeps if nothing changes.
  std::optional<std::string> apply(const TemplateInput& input, std::string_view sent_target) const;

 private:
  ValueTemplate target_;
  std::string prefix_;  // normalized, without a trailing slash
  std::string index_;
};

}  // namespace meridian::config
