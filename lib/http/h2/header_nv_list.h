#pragma once

#include <nghttp2/nghttp2.h>

#include "lib/http/multiplexed/name_value_list.h"

namespace meridian::http::h2 {

using HeaderNvList = NameValueList<nghttp2_nv>;

}  // namespace meridian::http::h2
