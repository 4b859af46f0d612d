#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// Builds and parses etcd v3 API messages in the format of its JSON gateway (etcd 3.4: bytes in base64, 64-bit
// numbers as strings, zero values omitted).
namespace meridian::control::etcd {

// Each of these functions returns the JSON of one operation, for use in make_transaction_request_body().
std::string make_put_operation(std::string_view key, std::string_view value, std::uint64_t lease = 0);
std::string make_get_operation(std::string_view key, bool is_local = false);
// Returns an operation that reads the keys in [`begin`, `end`), at most `limit` of them; 0 means no limit.
std::string make_range_operation(std::string_view begin, std::string_view end, std::size_t limit,
                                 bool is_local = false);
std::string make_delete_range_operation(std::string_view begin, std::string_view end);

// Each of these functions returns the JSON of one transaction condition.
std::string make_value_equals_condition(std::string_view key, std::string_view value);
std::string make_key_absent_condition(std::string_view key);
std::string make_key_present_condition(std::string_view key);

// Returns the request body for POST /v3/kv/txn.
std::string make_transaction_request_body(const std::vector<std::string>& compare,
                                          const std::vector<std::string>& success,
                                          const std::vector<std::string>& failure = {});

struct KeyValue {
  std::string key;
  std::string value;
};
struct TransactionResponse {
  bool succeeded = false;
  // The key-value pairs returned by each operation of the executed branch; empty for a put or a delete.
  std::vector<std::vector<KeyValue>> results;
};
[[nodiscard]] Result<TransactionResponse> parse_transaction_response(const wire::Json& json);

// Parses an int64 member in the gateway's string format. Returns 0 if the member is absent.
[[nodiscard]] Result<std::uint64_t> parse_json_integer_member(const wire::Json& json, std::string_view name);

// Returns the exclusive end of the range of keys that start with `prefix`.
std::string prefix_range_end(std::string prefix);
// Formats a number with leading zeros, so that keys sort numerically.
std::string format_zero_padded_number(std::uint64_t number);

}  // namespace meridian::control::etcd
