#include "origin/upstream/bucket_fetch.h"

#include <algorithm>
#include <utility>

#include "origin/upstream/bucket_access.h"
#include "origin/upstream/bucket_response.h"
#include "origin/upstream/running_fetch.h"

namespace meridian::upstream {

BucketFetch::BucketFetch(std::shared_ptr<PerWorkerUpstreamState> core, const UpstreamRequest& request,
                         FetchHandler& handler)
    : core_(std::move(core)),
      handler_(handler),
      is_head_request_(request.head->method == http::Method::kHead),
      request_(request) {
  const int status = request_.refusal_status();
  const auto is_bucket = [](const UpstreamTargetOptions& target) { return target.bucket != nullptr; };
  if (status != 0 && std::ranges::all_of(core_->options().targets, is_bucket)) {
    replacement_.emplace(core_->loop(), handler_, status, status == 405 ? "Allow: GET, HEAD\r\n" : "",
                         is_head_request_);
    return;
  }
  FetchHandler& self = *this;
  fetch_ = std::make_unique<RunningFetch>(core_, request, self, &request_);
}

void BucketFetch::send_body(std::string_view bytes) {
  if (fetch_) fetch_->send_body(bytes);
}

void BucketFetch::finish_body(std::string_view trailer_block) {
  if (fetch_) fetch_->finish_body(trailer_block);
}

void BucketFetch::pause() {
  if (replacement_) return replacement_->pause();
  if (fetch_) fetch_->pause();
}

void BucketFetch::resume() {
  if (replacement_) return replacement_->resume();
  if (fetch_) fetch_->resume();
}

void BucketFetch::on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) {
  using enum http::FieldId;
  if (request_.current_bucket() == nullptr) return handler_.on_head(head, length, no_body);
  if (is_bucket_listing(head)) {
    log_fault("the server sent a listing in place of an object; check that the url names a bucket");
    withheld_ = WithheldResponse{404};
    return replace_withheld_response();
  }
  if (head.status < 300 || head.status == 304) {
    http::ResponseHead kept = head;
    kept.fields.keep_if([](const http::Field& field) { return !is_storage_service_header(field.name); });
    return handler_.on_head(kept, length, no_body);
  }
  constexpr http::FieldIdSet kKept = {kDate, kLocation, kRetryAfter, kContentRange, kCacheControl};
  withheld_ = WithheldResponse{head.status};
  for (const http::Field& field : head.fields) {
    if (kKept.has(field.id)) http::append_field(withheld_->lines, field.name, field.value);
  }
}

void BucketFetch::on_body(SharedBytes bytes) {
  constexpr std::size_t kMaxErrorBytes = 64 * 1024;
  if (!withheld_) return handler_.on_body(std::move(bytes));
  withheld_->body.append(bytes.view());
  if (withheld_->body.size() > kMaxErrorBytes) replace_withheld_response();
}

void BucketFetch::on_done(const http::FieldList& trailers) {
  if (withheld_) return replace_withheld_response();
  handler_.on_done(trailers);
}

void BucketFetch::on_error(const Error& error) { handler_.on_error(error); }

void BucketFetch::on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> stream,
                              SharedBytes early) {
  handler_.on_upgraded(head, std::move(stream), std::move(early));
}

void BucketFetch::replace_withheld_response() {
  release_fetch();
  const std::string fault = describe_bucket_fault(withheld_->body);
  if (fault.empty()) {
    replacement_.emplace(core_->loop(), handler_, withheld_->status, std::move(withheld_->lines),
                         is_head_request_);
    return;
  }
  log_fault(fault);
  handler_.on_error(
      {ErrorCode::kIo, ErrorSource::kOrigin, false, request_.current_bucket()->url + ": " + fault});
}

void BucketFetch::log_fault(const std::string& fault) {
  const UpstreamTargetOptions& target = *request_.current_bucket();
  target.bucket->log_fault("origin " + target.url + ": " + fault, core_->loop().now_ms());
}

void BucketFetch::release_fetch() {
  diagnostics_ = fetch_->diagnostics();
  fetch_.reset();
}

}  // namespace meridian::upstream
