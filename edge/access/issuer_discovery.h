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

  // Reuses the known URL of the key set unless `rediscovers` is set or that URL has failed.
  void fetch_key_set(bool rediscovers, KeyDocumentFetcher::Done done);

 private:
  void on_openid_document(const std::string& url, const Result<std::string>& text);
  void on_document(const std::string& url, const Result<std::string>& text);
  void fetch_known_url();

  KeyDocumentFetcher& fetcher_;
  const std::string issuer_;
  std::string keys_url_;
  bool has_keys_url_failed_ = false;
  KeyDocumentFetcher::Done done_;
};

}  // namespace meridian::edge
