// Adds the seconds in the file CLOCK_FILE to the clocks of a program. The file is mapped before the sandbox starts.
// Its second number says whether the monotonic clock is slow.

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int64_t SECOND = 1000000000, SLOWNESS = 100;

static const volatile struct Settings {
    uint32_t offset, is_slow;
} *settings;

__attribute__((constructor)) static void map_file() {
    int file = open(getenv("CLOCK_FILE"), O_RDONLY);
    settings = static_cast<Settings *>(mmap(nullptr, sizeof *settings, PROT_READ, MAP_SHARED, file, 0));
    close(file);
}

static void slow_down(timespec *time) {
    static int64_t start;
    int64_t now = time->tv_sec * SECOND + time->tv_nsec;
    __sync_bool_compare_and_swap(&start, 0, now);

    now = start + (now - start) / SLOWNESS;
    time->tv_sec = now / SECOND;
    time->tv_nsec = now % SECOND;
}

extern "C" int clock_gettime(clockid_t clock, timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result != 0 || !settings) return result;

    if (settings->is_slow && clock == CLOCK_MONOTONIC) slow_down(time);
    if (MOVES_DATE || clock != CLOCK_REALTIME) time->tv_sec += settings->offset;
    return result;
}
