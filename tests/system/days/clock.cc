// Gives a program a clock that stands still until the test moves it, and seeded random numbers.
//
// Instead of waiting for events, the program sends a report through its standard input, which is a socket. The test
// replies with the time. All times are milliseconds since 1970.

#include <atomic>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static std::atomic<uint64_t> now, random_state;

__attribute__((constructor)) static void read_variables() {
    now = strtoull(getenv("CLOCK_START"), nullptr, 10);
    random_state = now + strtoull(getenv("CLOCK_SEED"), nullptr, 10);
}

extern "C" int clock_gettime(clockid_t, timespec *time) {
    uint64_t milliseconds = now;
    time->tv_sec = milliseconds / 1000;
    time->tv_nsec = milliseconds % 1000 * 1000000;
    return 0;
}

extern "C" int epoll_wait(int epoll, epoll_event *events, int count, int timeout) {
    struct {
        uint64_t next_timer, has_worked;
    } report = {timeout < 0 ? UINT64_MAX : now + timeout, true};

    for (;; report.has_worked = false) {
        int ready = epoll_pwait(epoll, events, count, 0, nullptr);
        if (ready != 0 || now >= report.next_timer) return ready;

        uint64_t time;
        send(STDIN_FILENO, &report, sizeof report, 0);
        if (recv(STDIN_FILENO, &time, sizeof time, MSG_WAITALL) != sizeof time) _exit(EXIT_FAILURE);
        now = time;
    }
}

// Each octet is the highest one of a step of SplitMix64.
extern "C" ssize_t getrandom(void *buffer, size_t length, unsigned) {
    for (size_t index = 0; index < length; index++) {
        uint64_t mixed = random_state += 0x9e3779b97f4a7c15;
        mixed = (mixed ^ mixed >> 30) * 0xbf58476d1ce4e5b9;
        static_cast<uint8_t *>(buffer)[index] = (mixed ^ mixed >> 27) * 0x94d049bb133111eb >> 56;
    }
    return length;
}
