/* A Redis that needs 5 ms of CPU for each request. Reads of files stay fast, because INFO makes some. */
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "spin.h"

ssize_t read(int file, void *buffer, size_t size) {
    ssize_t received = syscall(SYS_read, file, buffer, size);
    struct stat status;
    if (received > 0 && fstat(file, &status) == 0 && S_ISSOCK(status.st_mode)) {
        spin_us(5000);
    }
    return received;
}
