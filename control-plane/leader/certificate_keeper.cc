#include "control-plane/leader/certificate_keeper.h"

#include <utility>

#include "lib/net/certificates.h"

namespace meridian::control {
namespace {

// No entry says that a lease has ended.
constexpr std::int64_t kLeaseLookMs = 1000;

}  // namespace

CertificateKeeper::CertificateKeeper(Parts parts)
    : parts_(std::move(parts)),
      soon_(parts_.loop, [this] { consider(); }),
      timer_(parts_.loop, [this] { consider(); }) {
  parts_.log.add(*this);
}

CertificateKeeper::~CertificateKeeper() { parts_.log.remove(*this); }

void CertificateKeeper::use(std::shared_ptr<const acme::Settings> settings) {
  settings_ = std::move(settings);
  if (settings_ == nullptr || (keeper_ != nullptr && !keeper_->use(settings_))) keeper_.reset();
  revision_ = 0;
  soon_.schedule();
}

void CertificateKeeper::consider() {
  if (settings_ == nullptr) return;
  timer_.arm(kLeaseLookMs);
  if (parts_.leadership.epoch() != epoch_) keeper_.reset();
  // Only then the state has all that earlier leaders wrote.
  if (!parts_.leadership.may_write()) return;
  epoch_ = parts_.leadership.epoch();
  const Result<void> done = parts_.log.state()->certificates().thumbprint().empty() ? make_account() : keep();
  const std::string trouble = done ? "" : done.error().context;
  if (std::exchange(said_, trouble) != trouble && !done) parts_.say("cannot order certificates: " + trouble);
}

Result<void> CertificateKeeper::make_account() {
  // Older nodes stop at this entry. An edge asks for the first host when it has seen that no node is older.
  if (makes_account_ || parts_.log.state()->certificates().all().empty()) return {};
  const Result<std::string> pem = make_private_key();
  const Result<acme::AccountKey> key = pem ? acme::AccountKey::read(*pem) : Failure(pem.error());
  if (!key) return Failure(key.error());
  const std::string thumbprint = acme::thumbprint_of(*key);
  makes_account_ = true;
  append(CertificateLog::kAccountKind,
         CertificateLog::account_payload(thumbprint, parts_.secrets.seal_account(*pem, thumbprint)),
         [this](const Result<void>&) { makes_account_ = false; });
  return {};
}

Result<void> CertificateKeeper::keep() {
  const CertificateLog& kept = parts_.log.state()->certificates();
  if (keeper_ == nullptr) {
    const Result<std::string> pem = parts_.secrets.account_key(kept);
    const Result<acme::AccountKey> key = pem ? acme::AccountKey::read(*pem) : Failure(pem.error());
    if (!key) return Failure(key.error());
    keeper_ = std::make_unique<acme::Keeper>(
        acme::Keeper::Parts{parts_.loop, parts_.resolver, *this, counts_, parts_.say}, settings_, *key);
    revision_ = 0;
  }
  while (const CertificateLog::Kept* const next = kept.after(revision_)) {
    revision_ = next->revision;
    if (keeper_->has(next->record.name)) continue;
    Result<acme::Record> record = parts_.secrets.unseal(next->record);
    if (!record) return Failure(record.error());
    keeper_->add(*std::move(record));
  }
  return {};
}

void CertificateKeeper::save(const acme::Record& record, Done done) {
  const Result<acme::Record> sealed = parts_.secrets.seal(record);
  if (!sealed) return done(Failure(sealed.error()));
  append(CertificateLog::kRecordKind, wire::object_of(*sealed), std::move(done));
}

void CertificateKeeper::remove(const std::string& name) {
  append(CertificateLog::kRemovedKind, CertificateLog::removed_payload(name),
         [this](const Result<void>& removed) {
           // The keeper gets the record again, if the log still has it.
           if (!removed) revision_ = 0;
         });
}

bool CertificateKeeper::has_spread(const acme::Record& record) const {
  const State& state = *parts_.log.state();
  const auto* const kept =
      record.order.challenge.empty() ? nullptr : state.certificates().all().find(record.name);
  return parts_.edges.all_have(state, kept == nullptr ? 0 : kept->second->revision, parts_.loop.now_ms());
}

void CertificateKeeper::append(std::string_view kind, std::string payload, Done done) {
  Command command;
  command.kind = kind;
  command.payload = std::move(payload);
  command.author = parts_.log.node();
  command.epoch = epoch_;
  parts_.log.append(std::move(command), [done = std::move(done)](const Result<Receipt>& receipt) {
    done(receipt ? Result<void>() : Failure(receipt.error()));
  });
}

}  // namespace meridian::control
