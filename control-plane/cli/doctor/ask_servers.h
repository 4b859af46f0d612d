#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"

namespace meridian::doctor {

struct Question {
  http::ClientServer server;
  std::string target = {};  // of a GET; "": only a connection is tested
};

struct Answer {
  std::string trouble = {};  // why there is none
  int status = 0;
  std::string body = {};
  // By how much the server's clock is ahead of this machine's, between these two. The result is a range,
  // because the answer has whole seconds only and took some time.
  struct Ahead {
    std::int64_t least_ms = 0, most_ms = 0;
  };
  std::optional<Ahead> ahead = {};

  bool is_good() const { return trouble.empty() && status == 200; }
};

// The timeout for each server to accept a connection, and then to answer.
inline constexpr std::int64_t kPatienceMs = 3000;

// Asks all servers, many of them at once. The answers have the order of the questions.
[[nodiscard]] Result<std::vector<Answer>> ask_servers(const std::vector<Question>& questions,
                                                      const Resolver::Options& resolver);

}  // namespace meridian::doctor
