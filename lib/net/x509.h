#pragma once

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

// Owners of OpenSSL's objects around certificates, and PEM in memory; inside lib/net.
namespace meridian {

struct X509Deleter {
  void operator()(BIO* bio) const { BIO_free_all(bio); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_NAME* name) const { X509_NAME_free(name); }
  void operator()(X509_REQ* request) const { X509_REQ_free(request); }
  void operator()(X509_STORE* store) const { X509_STORE_free(store); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  // The list does not own its members.
  void operator()(STACK_OF(X509) * list) const { sk_X509_free(list); }
};
using BioPtr = std::unique_ptr<BIO, X509Deleter>;
using KeyPtr = std::unique_ptr<EVP_PKEY, X509Deleter>;
using X509Ptr = std::unique_ptr<X509, X509Deleter>;
using X509NamePtr = std::unique_ptr<X509_NAME, X509Deleter>;
using X509RequestPtr = std::unique_ptr<X509_REQ, X509Deleter>;
using X509StorePtr = std::unique_ptr<X509_STORE, X509Deleter>;
using X509StoreContextPtr = std::unique_ptr<X509_STORE_CTX, X509Deleter>;
using ExtensionPtr = std::unique_ptr<X509_EXTENSION, X509Deleter>;
using GeneralNamesPtr = std::unique_ptr<GENERAL_NAMES, X509Deleter>;
using BigNumberPtr = std::unique_ptr<BIGNUM, X509Deleter>;
using X509ListPtr = std::unique_ptr<STACK_OF(X509), X509Deleter>;

// Given to OpenSSL, which would otherwise ask on the terminal for a key's passphrase.
int reject_passphrase_prompt(char*, int, int, void*);

// An error for input that cannot be accepted. Also empties this thread's queue of OpenSSL errors.
Failure certificate_failure(std::string sentence);

// Reads from `pem`, which must outlive it.
BioPtr make_read_bio(std::string_view pem);
BioPtr memory_bio();
std::string bio_contents(BIO* memory);

// Returns nullptr if the text has no private key, or only one with a passphrase.
KeyPtr read_key_pem(std::string_view pem);
X509Ptr read_certificate_pem(std::string_view pem);
// All certificates of a text; an error when there is none, too many, or one is broken.
[[nodiscard]] Result<std::vector<X509Ptr>> read_certificates_pem(std::string_view pem);
std::string certificate_to_pem(X509* certificate);

// Returns a distinguished name that has only this common name, or nullptr on failure.
X509NamePtr make_subject(std::string_view common_name);
// Returns false on failure.
bool set_subject(X509* certificate, std::string_view common_name);
// The common name of a subject, when it is one UTF-8 text; "" otherwise.
std::string common_name_of(const X509_NAME* name);
// Hex with small letters and without leading zeros.
std::string serial_of(const X509* certificate);
// SHA-256 of the whole certificate, and of its public key alone; hex.
std::string fingerprint_of(const X509* certificate);
std::string public_key_digest(EVP_PKEY* key);
// ASCII letters only, as in host names.
std::string to_ascii_lower(std::string_view text);
// Milliseconds since the Unix epoch.
std::int64_t asn1_time_to_unix_ms(const ASN1_TIME* time);
// Returns true if `time` is now or earlier by the system clock, or is malformed.
bool is_in_the_past(const ASN1_TIME* time);

}  // namespace meridian
