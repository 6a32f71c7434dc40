// Adds the seconds in the file CLOCK_FILE to the clocks of a program. The file is mapped before the sandbox starts.

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile uint32_t *offset;

__attribute__((constructor)) static void map_file() {
    int file = open(getenv("CLOCK_FILE"), O_RDONLY);
    offset = static_cast<uint32_t *>(mmap(nullptr, sizeof *offset, PROT_READ, MAP_SHARED, file, 0));
    close(file);
}

extern "C" int clock_gettime(clockid_t clock, timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && offset && (MOVES_DATE || clock != CLOCK_REALTIME)) time->tv_sec += *offset;
    return result;
}
