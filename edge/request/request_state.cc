#include "edge/request/request_state.h"

#include <utility>

#include "lib/http/caching/cache_control.h"

namespace meridian::edge {

http::RequestHead& ClientRequestState::mutable_head() {
  if (head_ != &edited_head_) edited_head_ = *head_;
  head_ = &edited_head_;
  return edited_head_;
}

void ClientRequestState::set_client_geo(std::string value) {
  client_geo_ = std::move(value);
  http::FieldList& fields = mutable_head().fields;
  fields.remove(http::FieldId::kClientGeo);
  if (!client_geo_.empty()) fields.add(http::FieldId::kClientGeo, client_geo_);
}

void ClientRequestState::set_authority(std::string authority) {
  authority_ = std::move(authority);
  http::RequestHead& head = mutable_head();
  head.authority = authority_;
  head.fields.remove(http::FieldId::kHost);
  head.fields.add(http::FieldId::kHost, authority_);
}

void ClientRequestState::reset() {
  exchange = nullptr;
  head_ = nullptr;
  met_requirements = nullptr;
  claims.reset();
  identity_lines.clear();
  is_identified = is_private = is_signed = false;
}

void RequestRoutingState::clear_cache_key() {
  key.text.clear();
  key.key_with_raw_target.clear();
  is_key_made = false;
  key.host_begin = key.path_begin = 0;
  hash = 0;
}

void RequestRoutingState::reset() {
  view.reset();
  site = limiting_site = nullptr;
  clear_cache_key();
  bypass = http::MissReason::kNone;
  is_in_region = may_redirect_to_region = false;
}

bool RequestState::has_no_store() const {
  return cache_config().honour_client &&
         head().fields.present_ids().intersects(http::kRequestDirectiveFields) &&
         http::parse_request_directives(head().fields).no_store;
}

void RequestState::reset() {
  ClientRequestState::reset();
  RequestRoutingState::reset();
  work.reset();
}

}  // namespace meridian::edge
