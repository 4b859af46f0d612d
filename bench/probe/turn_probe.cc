// A library for LD_PRELOAD that measures the event loops of a program as it is shipped. A turn is what a
// thread does between two calls of epoll_wait(). Each turn appends a Record to the file that
// MERIDIAN_TURN_FILE names. Uses nothing of lib/.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

// Processor time of threads, in nanoseconds.
struct Record {
  std::int64_t turn = 0;
  std::int64_t coders = 0;            // of that, in the functions below
  std::int64_t coders_elsewhere = 0;  // of all threads without a loop, since the last record
};

thread_local std::int64_t turn_began_ns = 0;  // 0: the thread has no loop
thread_local std::int64_t coders_ns = 0;
std::atomic<std::int64_t> coders_elsewhere_ns{0};

std::int64_t thread_cpu_ns() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

int open_file() {
  const char* const path = std::getenv("MERIDIAN_TURN_FILE");
  return path == nullptr ? -1 : open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

// The coders take up to eight integers or pointers, and return one. Surplus arguments do them no harm.
using Word = std::uintptr_t;
using Coder = Word (*)(Word, Word, Word, Word, Word, Word, Word, Word);

void count_coder(std::int64_t ns) {
  if (turn_began_ns != 0)
    coders_ns += ns;
  else
    coders_elsewhere_ns += ns;
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int epoll_wait(int fd, epoll_event* events, int most,
                                                         int timeout_ms) {
  static const int file = open_file();
  if (turn_began_ns != 0) {
    const Record record{thread_cpu_ns() - turn_began_ns, coders_ns, coders_elsewhere_ns.exchange(0)};
    if (write(file, &record, sizeof record) != sizeof record) std::abort();
  }
  const int ready = epoll_pwait(fd, events, most, timeout_ms, nullptr);
  coders_ns = 0;
  turn_began_ns = thread_cpu_ns();
  return ready;
}

#define MEASURE(name)                                                                                 \
  extern "C" [[gnu::visibility("default")]] Word name(Word a, Word b, Word c, Word d, Word e, Word f, \
                                                      Word g, Word h) {                               \
    static const auto real = reinterpret_cast<Coder>(dlsym(RTLD_NEXT, #name));                        \
    const std::int64_t began_ns = thread_cpu_ns();                                                    \
    const Word result = real(a, b, c, d, e, f, g, h);                                                 \
    count_coder(thread_cpu_ns() - began_ns);                                                          \
    return result;                                                                                    \
  }
MEASURE(deflateInit2_)
MEASURE(deflateReset)
MEASURE(deflate)
MEASURE(libdeflate_gzip_compress)
MEASURE(libdeflate_gzip_decompress)
MEASURE(BrotliEncoderCompressStream)
MEASURE(BrotliDecoderDecompress)
MEASURE(ZSTD_compressStream2)
MEASURE(ZSTD_compress2)
MEASURE(ZSTD_decompressDCtx)
MEASURE(EVP_Digest)
