#include "control-plane/cluster/cluster_ca.h"

#include "lib/base/digest.h"
#include "lib/wire/join.h"

namespace meridian::control {
namespace {

constexpr std::string_view kPurpose = "meridian: key of the cluster's certificate authority";

Failure unavailable(std::string why) {
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, std::move(why), true);
}

}  // namespace

ClusterCa::ClusterCa(const Aes256Gcm::Key& cluster_key) : key_cipher_(cluster_key, kPurpose) {}

Result<SigningCa> ClusterCa::load_signing_ca(const Membership& members) {
  const CaRecord* const signing = members.signing_ca();
  if (signing == nullptr) return unavailable("the cluster has no certificate authority yet");
  if (!cached_ca_ || cached_ca_->certificate != signing->certificate) {
    Result<std::string> key =
        key_cipher_.decrypt_key(signing->encrypted_key, signing->certificate, "the authority's key");
    if (!key) return Failure(key.error());
    cached_ca_ = SigningCa{*std::move(key), signing->certificate};
  }
  return *cached_ca_;
}

Result<CaRecord> ClusterCa::create_next_ca(const Membership& members, std::int64_t now_ms) {
  CaRecord next;
  next.number = members.ca_records().empty() ? 1 : members.ca_records().back().number + 1;
  const std::string name = "Meridian cluster authority " + std::to_string(next.number) + " " + random_hex(4);
  const Result<SigningCa> made = make_self_signed_ca(name, {now_ms - kBackdateMs, now_ms + kLifeMs});
  if (!made) return Failure(made.error());
  next.certificate = made->certificate;
  if (members.signing_ca() != nullptr) {
    const Result<SigningCa> before = load_signing_ca(members);
    if (!before) return Failure(before.error());
    Result<std::string> cross = cross_sign_ca(*before, made->certificate);
    if (!cross) return Failure(cross.error());
    next.cross_signed_certificate = *std::move(cross);
  }
  next.encrypted_key = key_cipher_.encrypt_key(made->key, made->certificate);
  if (next.encrypted_key.empty()) return unavailable("cannot encrypt the authority's key");
  return next;
}

Result<ClusterCa::IssuedCertificate> ClusterCa::issue_certificate(const Membership& members,
                                                                  const CertificateProfile& purpose,
                                                                  std::string_view request) {
  const Result<SigningCa> ca = load_signing_ca(members);
  if (!ca) return Failure(ca.error());
  Result<std::string> certificate = sign_certificate(*ca, request, purpose);
  if (!certificate) return Failure(certificate.error());
  const Result<CertificateInfo> info = read_certificate(*certificate);
  if (!info) return Failure(info.error());
  // Append the cross-signed certificates, so that a peer that knows only an older, still trusted CA can
  // verify the chain.
  std::string chain = *std::move(certificate);
  const std::vector<CaRecord>& ca_records = members.ca_records();
  for (std::size_t i = ca_records.size(); i-- > 1;) {
    if (ca_records[i].number <= members.signing_ca_number()) chain += ca_records[i].cross_signed_certificate;
  }
  return IssuedCertificate{std::move(chain), info->serial, info->public_key, info->not_after_ms};
}

Result<ClusterCa::IssuedCertificate> ClusterCa::issue_edge_certificate(const Membership& members,
                                                                       const std::string& edge,
                                                                       std::string_view request,
                                                                       std::int64_t now_ms,
                                                                       std::int64_t life_ms) {
  CertificateProfile purpose;
  purpose.common_name = edge;
  purpose.names = {wire::edge_certificate_name(edge), std::string(wire::kAnyEdge)};
  purpose.validity = {now_ms - kBackdateMs, now_ms + life_ms};
  return issue_certificate(members, purpose, request);
}

Result<ClusterCa::IssuedCertificate> ClusterCa::issue_node_certificate(
    const Membership& members, const std::string& node, const std::vector<std::string>& names,
    std::string_view request, std::int64_t now_ms, std::int64_t life_ms) {
  CertificateProfile purpose;
  // The space in "node <name>" keeps this common name distinct from every edge's name.
  purpose.common_name = ("node " + node).substr(0, 64);
  purpose.names = names;
  purpose.validity = {now_ms - kBackdateMs, now_ms + life_ms};
  purpose.for_clients = false;
  Result<IssuedCertificate> issued = issue_certificate(members, purpose, request);
  if (issued) issued->chain += members.trusted_ca_pem();
  return issued;
}

std::string format_ca_fingerprint(const CaRecord& ca) {
  const Result<CertificateInfo> info = read_certificate(ca.certificate);
  return info ? "sha256:" + info->fingerprint : std::string();
}

}  // namespace meridian::control
