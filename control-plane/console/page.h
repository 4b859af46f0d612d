#pragma once

#include <string_view>

// The console as `control-plane/console/build` has made it: one page, with its script and style inside. And
// the runbooks that it shows.
namespace meridian::console {

// HTML, compressed by gzip.
std::string_view gzipped_page_html();
// The Content-Security-Policy that the page needs, and no more.
std::string_view content_security_policy();
// The section of docs/runbooks that an alert or a finding names, in Markdown; "": there is none.
std::string_view runbook_markdown(std::string_view name);

}  // namespace meridian::console
