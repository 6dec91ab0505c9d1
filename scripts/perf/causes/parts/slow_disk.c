/* A disk that needs 40 ms for a log sync. */
#include <unistd.h>

int fdatasync(int file) {
    usleep(40000);
    return fsync(file);
}
