#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "edge/access/key_document_fetcher.h"

namespace meridian::edge {

// Fetches an issuer's key set from the URL in its OpenID Connect discovery document, or else in its OAuth
// metadata (RFC 8414). Keeps the last URL in use while discovery fails.
class IssuerDiscovery {
 public:
  IssuerDiscovery(KeyDocumentFetcher& fetcher, std::string issuer)
      : fetcher_(fetcher), issuer_(std::move(issuer)) {}

  // Repeats the discovery each time, because a new key may come with a new URL.
  void fetch_key_set(KeyDocumentFetcher::Done done);

 private:
  void on_openid_document(const std::string& url, const Result<std::string>& text);
  void on_document(const std::string& url, const Result<std::string>& text);
  void fetch_known_url();

  KeyDocumentFetcher& fetcher_;
  const std::string issuer_;
  std::string keys_url_;
  KeyDocumentFetcher::Done done_;
};

}  // namespace meridian::edge
