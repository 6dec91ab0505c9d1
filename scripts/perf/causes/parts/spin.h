#include <time.h>

static long thread_cpu_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* Uses this much CPU time, however long that takes on a busy machine. */
static void spin_us(long duration) {
    long end = thread_cpu_us() + duration;
    while (thread_cpu_us() < end) {
    }
}
