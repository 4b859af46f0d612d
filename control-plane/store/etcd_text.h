#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// The messages of etcd's v3 API in the form of its JSON gateway (etcd 3.4: bytes in base64, 64-bit numbers as
// strings, zeros left out). Pure functions.
namespace meridian::control::etcd {

// The operations of a transaction. Each function returns one operation for transaction() below.
std::string put_op(std::string_view key, std::string_view value, std::uint64_t lease = 0);
std::string get_op(std::string_view key, bool is_local = false);
// The keys from `begin` up to but not including `end`; at most `limit`, 0: all.
std::string range_op(std::string_view begin, std::string_view end, std::size_t limit, bool is_local = false);
std::string delete_range_op(std::string_view begin, std::string_view end);

// The conditions of a transaction.
std::string compare_value_equals(std::string_view key, std::string_view value);
std::string compare_key_absent(std::string_view key);
std::string compare_key_present(std::string_view key);

// The body of POST /v3/kv/txn.
std::string transaction_body(const std::vector<std::string>& compare, const std::vector<std::string>& success,
                             const std::vector<std::string>& failure = {});

struct KeyValue {
  std::string key;
  std::string value;
};
struct TransactionResponse {
  bool succeeded = false;
  // One list for each operation of the branch that was taken; empty for a put or a removal.
  std::vector<std::vector<KeyValue>> found;
};
[[nodiscard]] Result<TransactionResponse> parse_transaction(const wire::Json& json);

// Reads an int64 as the gateway writes it; 0 when it was left out.
[[nodiscard]] Result<std::uint64_t> parse_number(const wire::Json& json, std::string_view name);

// The key after the last one that begins with `prefix`.
std::string prefix_range_end(std::string prefix);
// A number with leading zeros, so that keys sort like their numbers.
std::string zero_padded(std::uint64_t number);

}  // namespace meridian::control::etcd
