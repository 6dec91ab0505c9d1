/* A load generator that needs 3 ms of CPU for each reply. Processes other than `lockbench agent` keep their speed. */
#include <string.h>
#include <sys/socket.h>

#include "spin.h"

static bool is_agent;

/* glibc passes the arguments of the program to a constructor. */
__attribute__((constructor)) static void recognise_agent(int count, char **arguments) {
    is_agent = count > 1 && strcmp(arguments[1], "agent") == 0;
}

ssize_t recv(int socket, void *buffer, size_t size, int flags) {
    ssize_t received = recvfrom(socket, buffer, size, flags, nullptr, nullptr);
    if (is_agent && received > 0) {
        spin_us(3000);
    }
    return received;
}
