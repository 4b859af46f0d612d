#pragma once

#include <string_view>

#include "lib/http/message.h"

namespace meridian::http {

// Returns a known field's name as HTTP/2 and HTTP/3 send it, in static storage. `id` must not be kOther.
std::string_view lowercase_field_name(FieldId id);

}  // namespace meridian::http
