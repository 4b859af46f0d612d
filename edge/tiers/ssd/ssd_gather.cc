#include <utility>

#include "edge/tiers/ssd/ssd_reader.h"

// Reads all chunks of a large object, a few at a time, and assembles them into one Object.
namespace meridian {
namespace {

class WholeObjectRead {
 public:
  using Done = std::function<void(Ref<const Object>)>;
  WholeObjectRead(SsdReader& reader, std::shared_ptr<const SsdChunkedObject> large, Done done)
      : reader_(reader), large_(std::move(large)), chunks_(large_->chunk_count()), done_(std::move(done)) {}

  // Starts further chunk reads. The callbacks of the reads in flight keep this object alive.
  static void advance(const std::shared_ptr<WholeObjectRead>& self) {
    if (self->advancing_ || !self->done_) return;
    self->advancing_ = true;
    while (!self->missing_ && self->next_ < self->chunks_.size() && self->reads_in_flight_ < kAtOnce) {
      const std::size_t chunk = self->next_++;
      ++self->reads_in_flight_;
      self->reader_
          .read_chunk(*self->large_, chunk,
                      [self, chunk](SharedBytes bytes) {
                        --self->reads_in_flight_;
                        self->missing_ = self->missing_ || bytes.data == nullptr;
                        self->chunks_[chunk] = std::move(bytes);
                        advance(self);
                      })
          .detach();
    }
    self->advancing_ = false;
    self->finish_if_complete();
  }

 private:
  static constexpr unsigned kAtOnce = 8;

  void finish_if_complete() {
    if (!missing_ && (next_ < chunks_.size() || reads_in_flight_ > 0)) return;
    const Done done = std::exchange(done_, nullptr);
    Ref<Object> object;
    if (!missing_) object = Object::make_large(large_->key, large_->meta, large_->head, chunks_);
    if (object) object->mark_stored_in_cold_tier();
    done(std::move(object));
  }

  SsdReader& reader_;
  std::shared_ptr<const SsdChunkedObject> large_;
  std::vector<SharedBytes> chunks_;
  std::size_t next_ = 0;
  unsigned reads_in_flight_ = 0;
  bool missing_ = false;
  bool advancing_ = false;
  Done done_;
};

}  // namespace

void SsdReader::get(std::string_view key, std::function<void(Ref<const Object>)> done) {
  find(hash_cache_key(key), key, [this, done = std::move(done)](SsdLookupResult found) {
    if (found.large == nullptr) return done(std::move(found.object));
    read_whole_object(std::move(found.large), done);
  }).detach();
}

void SsdReader::read_whole_object(std::shared_ptr<const SsdChunkedObject> large,
                                  std::function<void(Ref<const Object>)> done) {
  if (large->length > kMaxWholeObjectBytes) return done({});
  WholeObjectRead::advance(std::make_shared<WholeObjectRead>(*this, std::move(large), std::move(done)));
}

}  // namespace meridian
