#include "control-plane/cluster/cluster_authority.h"

#include "lib/base/digest.h"
#include "lib/wire/join.h"

namespace meridian::control {
namespace {

constexpr std::string_view kPurpose = "meridian: key of the cluster's certificate authority";

Failure unavailable(std::string why) {
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, std::move(why), true);
}

}  // namespace

ClusterAuthority::ClusterAuthority(const Aes256Gcm::Key& cluster_key) : seal_(cluster_key, kPurpose) {}

Result<SigningAuthority> ClusterAuthority::signer(const Membership& members) {
  const Authority* const signing = members.signing();
  if (signing == nullptr) return unavailable("the cluster has no certificate authority yet");
  if (!open_ || open_->certificate != signing->certificate) {
    Result<std::string> key = seal_.unseal(signing->sealed_key, signing->certificate, "the authority's key");
    if (!key) return Failure(key.error());
    open_ = SigningAuthority{*std::move(key), signing->certificate};
  }
  return *open_;
}

Result<Authority> ClusterAuthority::make_next(const Membership& members, std::int64_t now_ms) {
  Authority next;
  next.number = members.authorities().empty() ? 1 : members.authorities().back().number + 1;
  const std::string name = "Meridian cluster authority " + std::to_string(next.number) + " " + random_hex(4);
  const Result<SigningAuthority> made = make_authority(name, {now_ms - kBackdateMs, now_ms + kLifeMs});
  if (!made) return Failure(made.error());
  next.certificate = made->certificate;
  if (members.signing() != nullptr) {
    const Result<SigningAuthority> before = signer(members);
    if (!before) return Failure(before.error());
    Result<std::string> cross = cross_sign(*before, made->certificate);
    if (!cross) return Failure(cross.error());
    next.cross = *std::move(cross);
  }
  next.sealed_key = seal_.seal(made->key, made->certificate);
  if (next.sealed_key.empty()) return unavailable("cannot encrypt the authority's key");
  return next;
}

Result<ClusterAuthority::Issued> ClusterAuthority::issue(const Membership& members,
                                                         const CertificatePurpose& purpose,
                                                         std::string_view request) {
  const Result<SigningAuthority> authority = signer(members);
  if (!authority) return Failure(authority.error());
  Result<std::string> certificate = sign_certificate(*authority, request, purpose);
  if (!certificate) return Failure(certificate.error());
  const Result<CertificateInfo> info = read_certificate(*certificate);
  if (!info) return Failure(info.error());
  // Who has not heard of this authority yet knows one before it: a way to each that is still trusted.
  std::string chain = *std::move(certificate);
  const std::vector<Authority>& authorities = members.authorities();
  for (std::size_t i = authorities.size(); i-- > 1;) {
    if (authorities[i].number <= members.signs()) chain += authorities[i].cross;
  }
  return Issued{std::move(chain), info->serial, info->public_key, info->not_after_ms};
}

Result<ClusterAuthority::Issued> ClusterAuthority::issue_for_edge(const Membership& members,
                                                                  const std::string& edge,
                                                                  std::string_view request,
                                                                  std::int64_t now_ms, std::int64_t life_ms) {
  CertificatePurpose purpose;
  purpose.common_name = edge;
  purpose.names = {wire::certificate_name(edge), std::string(wire::kAnyEdge)};
  purpose.validity = {now_ms - kBackdateMs, now_ms + life_ms};
  return issue(members, purpose, request);
}

Result<ClusterAuthority::Issued> ClusterAuthority::issue_for_node(const Membership& members,
                                                                  const std::string& node,
                                                                  const std::vector<std::string>& names,
                                                                  std::string_view request,
                                                                  std::int64_t now_ms, std::int64_t life_ms) {
  CertificatePurpose purpose;
  // No edge can be called so.
  purpose.common_name = ("node " + node).substr(0, 64);
  purpose.names = names;
  purpose.validity = {now_ms - kBackdateMs, now_ms + life_ms};
  purpose.for_clients = false;
  Result<Issued> issued = issue(members, purpose, request);
  if (issued) issued->chain += members.trusted();
  return issued;
}

std::string fingerprint_text(const Authority& authority) {
  const Result<CertificateInfo> info = read_certificate(authority.certificate);
  return info ? "sha256:" + info->fingerprint : std::string();
}

}  // namespace meridian::control
