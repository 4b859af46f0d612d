#include "edge/access/auth_key_source.h"

#include <algorithm>

#include "lib/base/aead.h"
#include "lib/base/bounded_file.h"
#include "lib/base/digest.h"
#include "lib/base/logger.h"
#include "lib/base/text_encoding.h"

namespace meridian::edge {
namespace {

Result<std::string> text_of_file(const std::string& path, std::int64_t size) {
  const auto failed = [](std::string why) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator, std::move(why));
  };
  if (size > static_cast<std::int64_t>(AuthKeySource::kMaxFileBytes))
    return failed("the file has more than 16 MiB");
  const auto bytes = static_cast<std::size_t>(std::max<std::int64_t>(size, 0));
  Result<std::string> text = read_file_prefix(path, bytes);
  // The caller names the file, so keep only the reason from "cannot read PATH: REASON".
  if (!text) return failed(text.error().context.substr(text.error().context.rfind(": ") + 2));
  if (text->size() < bytes) return failed("the file cannot be read to its end");
  return text;
}

// Returns true if keys fetched from one location may stand in for those of the other.
bool has_same_keys(const AuthKeySource::Location& a, const AuthKeySource::Location& b) {
  return a.kind == b.kind && a.ca_file == b.ca_file;
}

bool is_same_place(const AuthKeySource::Location& a, const AuthKeySource::Location& b) {
  return has_same_keys(a, b) && a.refresh_ms == b.refresh_ms &&
         (a.allowed_addresses && b.allowed_addresses ? *a.allowed_addresses == *b.allowed_addresses
                                                     : a.allowed_addresses == b.allowed_addresses);
}

}  // namespace

std::shared_ptr<const AuthKeySource::Content> AuthKeySource::current_keys_and_users() const {
  const MutexLock lock(mutex_);
  return content_;
}

std::string AuthKeySource::last_error() const {
  const MutexLock lock(mutex_);
  return last_error_;
}

FileStatSnapshot AuthKeySource::file_stamp() const {
  const MutexLock lock(mutex_);
  return stamp_;
}

void AuthKeySource::read_file() {
  const FileStatSnapshot stamp = FileStatSnapshot::from_path(location_.name);
  update_content(text_of_file(location_.name, stamp.size), false, stamp);
}

void AuthKeySource::apply_fetch_result(const Result<std::string>& text, bool may_keep) {
  update_content(text, may_keep, {});
}

bool AuthKeySource::restore_stored_key_set(const std::string& text) {
  Result<std::shared_ptr<const Content>> made = parse_content(text);
  if (!made) return false;
  const MutexLock lock(mutex_);
  publish_content(*std::move(made));
  return true;
}

void AuthKeySource::apply_key_fetch_result(const std::string& key_id, const Result<std::string>& text) {
  Result<signing::NamedKey> key = text ? signing::parse_published_pem(*text, key_id) : Failure(text.error());
  const bool is_absent = !key && key.error().code == ErrorCode::kNotFound;
  const MutexLock lock(mutex_);
  // Anyone can name a key that does not exist. That is an error only while the URL has never given a key.
  const bool is_error = !key && !(is_absent && content_ && !content_->keys.empty());
  last_error_ = is_error ? location_.name + ": key " + key_id + ": " + key.error().context : std::string();
  // A source without content gives 503, whereas an empty one gives 401.
  if (!key && (content_ || !is_absent)) return;
  Content made{random_u64() | 1U};
  if (content_) made.keys = content_->keys;
  if (made.keys.size() >= signing::kMaxCandidateKeys) made.keys.erase(made.keys.begin());
  if (key) made.keys.push_back(*std::move(key));
  publish_content(std::make_shared<const Content>(std::move(made)));
}

void AuthKeySource::discard_keys() {
  const MutexLock lock(mutex_);
  publish_content(nullptr);
}

void AuthKeySource::inherit_keys(const AuthKeySource& replaced) {
  set_key_expiry(replaced.key_expiry_ms());
  std::shared_ptr<const Content> content = replaced.current_keys_and_users();
  const MutexLock lock(mutex_);
  publish_content(std::move(content));
}

void AuthKeySource::publish_content(std::shared_ptr<const Content> content) {
  content_ = std::move(content);
  version_.store(content_ ? content_->version : 0, std::memory_order_relaxed);
}

void AuthKeySource::await_first_load_attempt(std::chrono::steady_clock::time_point end) const {
  if (location_.kind == Kind::kUrlPerKey) return;
  const MutexLock lock(mutex_);
  while (!was_attempted_ && attempted_.wait_until(mutex_, end) == std::cv_status::no_timeout) {
  }
}

Result<std::shared_ptr<const AuthKeySource::Content>> AuthKeySource::parse_content(
    const std::string& text) const {
  Content made{random_u64() | 1U, sha256(text)};
  if (std::shared_ptr<const Content> now = current_keys_and_users(); now && now->digest == made.digest)
    return now;
  if (location_.kind == Kind::kUserFile) {
    Result<signing::HtpasswdUsers> users = signing::HtpasswdUsers::parse(normalize_text(text));
    if (!users) return Failure(users.error());
    for (const std::string& warning : users->warnings())
      process_logger().warning(std::string(location_.name).append(": ").append(warning));
    made.users = *std::move(users);
  } else {
    Result<signing::Keys> keys = location_.is_file() ? signing::parse_key_file(normalize_text(text))
                                                     : signing::parse_published_jwks(normalize_text(text));
    if (!keys) return Failure(keys.error());
    made.keys = *std::move(keys);
  }
  return std::make_shared<const Content>(std::move(made));
}

void AuthKeySource::update_content(const Result<std::string>& text, bool may_keep,
                                   const FileStatSnapshot& stamp) {
  Result<std::shared_ptr<const Content>> made = text ? parse_content(*text) : Failure(text.error());
  const MutexLock lock(mutex_);
  stamp_ = stamp;
  last_error_ = made ? std::string() : location_.name + ": " + made.error().context;
  if (made || !may_keep) publish_content(made.value_or(nullptr));
  was_attempted_ = true;
  attempted_.notify_all();
}

Result<std::shared_ptr<AuthKeySource>> KeySourceRegistry::find_or_create_source(
    const AuthKeySource::Location& place) {
  std::shared_ptr<AuthKeySource> source;
  std::shared_ptr<AuthKeySource> replaced;
  {
    const MutexLock lock(mutex_);
    for (auto [each, end] = sources_.equal_range(place.name); each != end && !source; ++each) {
      std::shared_ptr<AuthKeySource> known = each->second.lock();
      if (!known) continue;
      if (is_same_place(known->location(), place))
        source = std::move(known);
      else if (has_same_keys(known->location(), place) && known->version() != 0)
        replaced = std::move(known);
    }
  }
  const bool is_file = place.is_file();
  if (source) {
    if (is_file && FileStatSnapshot::from_path(place.name) != source->file_stamp()) source->read_file();
    return source;
  }
  source = std::make_shared<AuthKeySource>(place);
  if (is_file) source->read_file();
  if (!is_file && replaced) source->inherit_keys(*replaced);
  if (is_file && source->version() == 0 && !accepts_bad_files_.load(std::memory_order_relaxed))
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, source->last_error());
  const MutexLock lock(mutex_);
  sources_.emplace(place.name, source);
  return source;
}

std::vector<std::shared_ptr<AuthKeySource>> KeySourceRegistry::sources_in_use() {
  std::vector<std::shared_ptr<AuthKeySource>> sources;
  const MutexLock lock(mutex_);
  std::erase_if(sources_, [](const auto& each) { return each.second.expired(); });
  for (const auto& [name, each] : sources_) {
    if (std::shared_ptr<AuthKeySource> source = each.lock()) sources.push_back(std::move(source));
  }
  return sources;
}

}  // namespace meridian::edge
