#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/certificate_summary.h"

struct ssl_st;

namespace meridian {

// A chain and its key that a listener shows. OpenSSL needs most of a millisecond to decode them, so that
// happens at the first use. From any thread.
class ServerCertificate {
 public:
  enum class State : std::uint8_t { kUnused, kLoaded, kBroken };

  // `source`: what messages call it, mostly the certificate's file. A chain that cannot be read makes it
  // broken at once.
  ServerCertificate(std::string source, std::string chain_pem, std::string key_pem);
  // Makes a certificate whose files cannot be read.
  ServerCertificate(std::string source, std::string trouble);
  ~ServerCertificate();
  ServerCertificate(const ServerCertificate&) = delete;
  ServerCertificate& operator=(const ServerCertificate&) = delete;

  const std::string& source() const { return source_; }
  const CertificateSummary& summary() const { return summary_; }
  bool matches_pem(std::string_view chain_pem, std::string_view key_pem) const;
  State state() const { return state_.load(std::memory_order_acquire); }
  // Decodes the texts, unless that has happened. True: this call has found them broken.
  bool load();
  // For a broken certificate: a sentence for operators.
  const std::string& error_message() const { return error_message_; }

  // The key type of a loaded certificate. A connection can offer one certificate for each type of key.
  int key_type() const;
  bool install_on(ssl_st* connection) const;

 private:
  struct Decoded;
  Result<void> decode() REQUIRES(mutex_);
  void set_broken(const std::string& why);

  const std::string source_;
  const std::uint64_t texts_hash_ = 0;
  CertificateSummary summary_;
  // Guards the texts. Held while they are decoded, once; whoever needs this certificate meanwhile waits.
  Mutex mutex_;
  std::string chain_pem_ GUARDED_BY(mutex_);
  std::string key_pem_ GUARDED_BY(mutex_);
  // Both are written before state_ leaves kUnused, and never again.
  std::unique_ptr<Decoded> decoded_;
  std::string error_message_;
  std::atomic<State> state_{State::kUnused};
};

}  // namespace meridian
