#pragma once

#include <string_view>

// Embedded assets of the web console: the single page built by `control-plane/console/build`, with inline
// script and style, and the runbooks that it displays.
namespace meridian::console {

// Returns the console's HTML page, gzip-compressed.
std::string_view gzipped_page_html();
// Returns the strictest Content-Security-Policy under which the page works.
std::string_view content_security_policy();
// Returns the Markdown of the docs/runbooks section with this name, as cited by alerts and findings. Returns
// "" if there is none.
std::string_view runbook_markdown(std::string_view name);

}  // namespace meridian::console
