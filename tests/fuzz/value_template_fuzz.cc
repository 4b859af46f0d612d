#include <algorithm>

#include "config/rules/target_rewrite.h"
#include "config/rules/value_template.h"
#include "lib/base/check.h"
#include "lib/http/text/chars.h"

// The input has three lines: a path pattern, a template, and a request's target.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto next_line = [&text] {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    return line;
  };
  const std::string pattern(next_line());
  const std::string_view source = next_line();
  http::RequestHead request;
  request.path = next_line();
  request.fields.add("Cookie", "a=1");
  config::TemplateInput input;
  input.request = &request;
  if (size > 400 || !input.set_url("https", "example.test", request.path)) return 0;
  const config::CapturePatterns captures = config::make_capture_patterns({&pattern, 1});

  std::vector<std::string> problems;
  const std::string value =
      config::ValueTemplate(source, config::TemplatePlace::kHeader, captures, &problems).expand(input);
  CHECK(std::ranges::all_of(value, http::is_value_char) || !std::ranges::all_of(source, http::is_value_char));
  // The scanners must accept any text around a value.
  const config::ValueTemplate body(source, config::TemplatePlace::kText, captures);
  for (int place = 0; place <= static_cast<int>(config::TemplatePlace::kOpaque); ++place)
    CHECK(body.expand(input, static_cast<config::TemplatePlace>(place)).size() < 8'000'000);
  if (!config::TargetRewrite::is_template(source)) return 0;
  if (const auto target = config::TargetRewrite(source, captures, {}, "index.html").apply(input, {})) {
    CHECK(target->starts_with('/') && std::ranges::all_of(*target, http::is_target_char));
    CHECK(target->substr(0, target->find('?')).find("/../") == std::string::npos);
  }
  return 0;
}
