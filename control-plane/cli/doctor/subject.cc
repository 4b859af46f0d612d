#include "control-plane/cli/doctor/subject.h"

#include <algorithm>

#include "config/resolver_options.h"
#include "config/warnings.h"
#include "lib/wire/join.h"

namespace meridian::doctor {
namespace {

// A file does not say whose it is. Whoever finds the fewest mistakes in it knows best.
void read_file(Subject& subject) {
  std::vector<Error> errors;
  const auto take = [&](auto read, auto& to) {
    if (read)
      to = *std::move(read);
    else
      errors.push_back(read.error());
    return to.has_value();
  };
  if (take(config::load_edge(subject.file, subject.warnings), subject.edge)) return;
  if (take(config::load_control(subject.file), subject.control)) return;
  if (take(config::load_dns(subject.file), subject.dns)) return;
  const auto lines = [](const Error& error) {
    return std::count(error.context.begin(), error.context.end(), '\n');
  };
  const auto least = std::min_element(errors.begin(), errors.end(),
                                      [&](const Error& a, const Error& b) { return lines(a) < lines(b); });
  subject.mistakes = least->context;
}

// After an upgrade two edges have the file for a while. The older one only ends what it has begun.
std::optional<Program> program_with(const std::string& file, const std::vector<Program>& programs) {
  const auto youngest = std::find_if(programs.rbegin(), programs.rend(), [&](const Program& program) {
    return !program.file.empty() && is_same_file(program.file, file);
  });
  return youngest == programs.rend() ? std::nullopt : std::optional(*youngest);
}

// Where the running edge says how it is. An error says why it cannot be asked.
Result<Question> status_question(const Subject& subject) {
  const auto nowhere = [](std::string why) {
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, std::move(why));
  };
  if (!subject.edge || !subject.program) return nowhere("no edge runs with this file");
  const config::AdminConfig& admin = subject.edge->admin;
  if (!admin.address.valid() || admin.address.port() == 0) return nowhere("the file has no `admin.address`");
  const bool is_v6 = admin.address.family() == AF_INET6;
  http::ClientServer server{admin.address.is_any() ? (is_v6 ? "::1" : "127.0.0.1") : admin.address.ip(),
                            admin.address.port(), nullptr};
  if (admin.has_tls) {
    // It shows the certificate that the edge has from its cluster.
    TlsClientOptions options;
    options.ca_pem = authorities_of(*subject.edge);
    if (options.ca_pem.empty())
      return nowhere("only root and the edge's own user can read the edge's certificates in `control.data`");
    auto tls = TlsClientContext::create(options);
    if (!tls) return Failure(tls.error());
    server.tls = *std::move(tls);
    server.server_name = wire::kAnyEdge;
  }
  return Question{std::move(server), "/readyz"};
}

void take_status(const Answer& answer, Subject& subject) {
  if (!answer.trouble.empty()) {
    subject.why_no_status = answer.trouble;
    return;
  }
  auto read = wire::Json::parse(answer.body);
  if (read && read->find("config") != nullptr)
    subject.status = *std::move(read);
  else
    subject.why_no_status = "`admin.address` is not that of a running edge";
}

}  // namespace

Result<Subject> look_at_file(const std::string& file, const std::vector<Program>& programs) {
  Subject subject;
  subject.file = file;
  subject.kernel = read_kernel();
  read_file(subject);
  subject.program = program_with(file, programs);
  subject.limits = limits_of(subject.program ? subject.program->process : "self");
  subject.servers = subject.edge      ? servers_of(*subject.edge)
                    : subject.control ? servers_of(*subject.control)
                    : subject.dns     ? servers_of(*subject.dns)
                                      : std::vector<NamedServer>();
  std::vector<Question> questions;
  for (const NamedServer& server : subject.servers) questions.push_back(server.question);
  const Result<Question> status = status_question(subject);
  if (status) questions.push_back(*status);
  Resolver::Options resolver;
  if (subject.edge) resolver = config::resolver_options(subject.edge->resolver);
  auto answers = ask_servers(questions, resolver);
  if (!answers) return Failure(answers.error());
  for (std::size_t i = 0; i < subject.servers.size(); ++i)
    subject.servers[i].answer = std::move((*answers)[i]);
  if (status)
    take_status(answers->back(), subject);
  else
    subject.why_no_status = status.error().context;
  return subject;
}

}  // namespace meridian::doctor
