#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/control/control_servers.h"
#include "lib/live/answer.h"
#include "lib/live/partial_answer.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Answers the questions of control nodes about live requests (lib/live/question.h). They come with a node's
// answers to reports, and the answers go to the same node. A question ends when the node no longer sends it,
// and soon after the node was last heard. On its loop; the source outlives it.
class QuestionLink {
 public:
  struct Options {
    std::int64_t report_interval_ms = 1000;
    std::int64_t timeout_ms = 5000;
    std::uint64_t most = 16;  // questions that are answered at the same time
  };
  // How often the workers' answers are collected.
  static constexpr std::int64_t kCollectMs = 500;

  QuestionLink(EventLoop& loop, ControlServers& servers, live::Source& source, const Options& options);
  ~QuestionLink();
  QuestionLink(const QuestionLink&) = delete;
  QuestionLink& operator=(const QuestionLink&) = delete;

  // Takes the body of a node's answer to a report; "": it asks nothing.
  void take(std::size_t server, std::string_view body);
  // Questions that were refused because the limit was reached.
  std::uint64_t refused() const { return refused_; }

 private:
  struct Asked {
    std::size_t server = 0;
    std::shared_ptr<const live::OpenQuestion> question;  // nullptr: it cannot be answered
    std::string problem;                                 // the reason
    std::int64_t until_ms = 0;
    std::int64_t next_ms = 0;  // no answer before
    bool has_answered = false;
    std::optional<live::PartialAnswer> ready;
    std::optional<live::PartialAnswer> sent;  // until the node has taken it
    std::unique_ptr<Operation> running;
  };

  Asked begin(std::size_t server, live::ReceivedQuestion received);
  // Tells the source which questions there are, if that has changed.
  void tell_source();
  void look();
  void on_parts(std::vector<live::PartialAnswer> parts);
  void send(const std::string& id, Asked& asked);
  void on_answer(const std::string& id, const Result<http::ClientResponse>& answer);

  EventLoop& loop_;
  ControlServers& servers_;
  live::Source& source_;
  const Options options_;
  std::map<std::string, Asked, std::less<>> asked_;  // by id
  live::OpenQuestions told_;                         // to the source
  bool is_collecting_ = false;
  std::uint64_t refused_ = 0;
  Timer look_;
};

}  // namespace meridian::edge
