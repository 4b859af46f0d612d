#include "lib/http/multiplexed/websocket.h"

#include <array>
#include <cerrno>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/digest.h"

namespace meridian::http {
namespace {

class TunnelStream final : public Stream, private ExchangeHandler {
 public:
  explicit TunnelStream(Exchange& exchange)
      : exchange_(&exchange),
        peer_(exchange.peer_address()),
        local_(exchange.local_address()),
        soon_(exchange.loop(), [this] { notify(); }) {
    exchange.set_handler(this);
    exchange.read_body();
  }
  ~TunnelStream() override {
    if (exchange_ == nullptr) return;
    exchange_->set_handler(nullptr);
    if (resets_ || !is_shut_) exchange_->abort();
  }
  TunnelStream(const TunnelStream&) = delete;
  TunnelStream& operator=(const TunnelStream&) = delete;

  void set_handler(StreamHandler* handler) override { handler_ = handler; }
  void set_interest(bool readable, bool writable) override {
    wants_read_ = readable;
    wants_write_ = writable;
    if (has_event()) soon_.schedule();
  }
  IoResult read(char* to, std::size_t size) override {
    if (incoming_.empty()) {
      if (has_ended_) return {IoResult::Kind::kEof, 0, 0};
      return exchange_ == nullptr ? kBroken : IoResult{IoResult::Kind::kWouldBlock, 0, 0};
    }
    size = incoming_.copy(to, size);
    incoming_.erase(0, size);
    if (incoming_.empty()) {
      incoming_.shrink_to_fit();
      if (!has_ended_ && exchange_ != nullptr) exchange_->read_body();
    }
    return {IoResult::Kind::kOk, size, 0};
  }
  IoResult write(const iovec* parts, int count) override {
    if (exchange_ == nullptr || is_shut_) return kBroken;
    if (!is_writable()) return {IoResult::Kind::kWouldBlock, 0, 0};
    std::size_t size = 0;
    for (const iovec& part : std::span(parts, static_cast<std::size_t>(count))) {
      exchange_->send_body(SharedBytes::copy_of({static_cast<const char*>(part.iov_base), part.iov_len}));
      size += part.iov_len;
    }
    if (!is_writable()) exchange_->notify_when_drained_to(kQueuedBytes / 4);
    return {IoResult::Kind::kOk, size, 0};
  }
  void shutdown_write() override {
    if (!std::exchange(is_shut_, true) && exchange_ != nullptr) exchange_->finish();
  }
  void reset_on_close() override { resets_ = true; }
  const TlsInfo* tls_info() const override { return nullptr; }
  const SocketAddress& peer_address() const override { return peer_; }
  const SocketAddress& local_address() const override { return local_; }
  std::size_t unacked_bytes() const override { return exchange_ == nullptr ? 0 : exchange_->queued_bytes(); }
  bool is_unfit_for_reuse() const override { return is_readable(); }
  int fd() const override { return -1; }

 private:
  static constexpr std::size_t kQueuedBytes = std::size_t{64} << 10U;
  static constexpr IoResult kBroken = {IoResult::Kind::kError, 0, ECONNRESET};

  void on_request_body(std::string_view bytes, bool last, const FieldList&) override {
    incoming_.append(bytes);
    has_ended_ = last;
    soon_.schedule();
  }
  void on_drained() override { soon_.schedule(); }
  void on_closed(bool) override {
    exchange_ = nullptr;
    soon_.schedule();
  }

  bool is_readable() const { return !incoming_.empty() || has_ended_ || exchange_ == nullptr; }
  bool is_writable() const { return exchange_ == nullptr || exchange_->queued_bytes() < kQueuedBytes; }
  bool has_event() const { return (wants_read_ && is_readable()) || (wants_write_ && is_writable()); }
  void notify() {
    if (handler_ == nullptr || !has_event()) return;
    // Check again after this callback, because readiness is level-triggered like a socket's.
    soon_.schedule();
    if (wants_read_ && is_readable()) return handler_->on_readable();
    handler_->on_writable();
  }

  Exchange* exchange_;  // nullptr after the exchange has closed
  const SocketAddress peer_;
  const SocketAddress local_;
  DeferredCall soon_;
  StreamHandler* handler_ = nullptr;
  std::string incoming_;
  bool wants_read_ = false;
  bool wants_write_ = false;
  bool has_ended_ = false;  // true once the client has ended its side of the stream
  bool is_shut_ = false;
  bool resets_ = false;
};

}  // namespace

std::string make_websocket_key() {
  std::array<char, 16> bytes{};
  fill_random(bytes.data(), bytes.size());
  return to_base64({bytes.data(), bytes.size()});
}

bool translate_upgrade_response(const RequestHead& request, std::span<const std::string_view> blocks,
                                std::string& to) {
  // Fixed GUID for Sec-WebSocket-Accept (RFC 6455 section 1.3).
  constexpr std::string_view kSuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  constexpr std::string_view kAcceptField = "Sec-WebSocket-Accept";
  FieldList fields;
  for (const std::string_view block : blocks) parse_header_block(block, fields);
  const Field* const key = request.fields.find(kWebSocketKeyField);
  const Field* const accept = fields.find(kAcceptField);
  if (key == nullptr || accept == nullptr ||
      accept->value != to_base64(sha1(std::string(key->value).append(kSuffix))))
    return false;
  fields.remove(kAcceptField);
  fields.remove(FieldId::kContentLength);
  for (const Field& field : fields) append_field(to, field.name, field.value);
  return true;
}

std::unique_ptr<Stream> make_tunnel_stream(Exchange& exchange) {
  return std::make_unique<TunnelStream>(exchange);
}

}  // namespace meridian::http
