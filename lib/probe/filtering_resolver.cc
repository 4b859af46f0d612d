#include "lib/probe/filtering_resolver.h"

#include <string_view>
#include <vector>

namespace meridian::probe {

Resolver::Done FilteringResolver::with_filter(const std::string& host, Done done) const {
  return [rules = rules_, host, done = std::move(done)](Result<std::vector<SocketAddress>> found) {
    if (!found || found->empty()) return done(std::move(found));
    std::string_view refusal;
    std::vector<SocketAddress> allowed;
    for (const SocketAddress& address : *found) {
      const std::string_view why = rules->refusal_reason(address);
      if (why.empty())
        allowed.push_back(address);
      else
        refusal = why;
    }
    if (!allowed.empty()) return done(std::move(allowed));
    done(fail(ErrorCode::kRefused, ErrorSource::kOperator, host + " " + std::string(refusal)));
  };
}

}  // namespace meridian::probe
