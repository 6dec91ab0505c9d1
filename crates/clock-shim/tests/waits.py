"""Waits for 50 ms in several ways, and prints the length of each wait in seconds."""

import ctypes
import signal
import time

libc = ctypes.CDLL(None)
ABSOLUTE = 1


def measure(wait, *before, clock=time.CLOCK_REALTIME, after=()):
    began = time.monotonic()
    deadline = (ctypes.c_long * 2)(*divmod(time.clock_gettime_ns(clock) + 50_000_000, 10**9))
    wait(*before, deadline, *after)
    print(time.monotonic() - began)


# A wait that lasts as long as the offset ends the test.
signal.alarm(120)
semaphore, condition, mutex = (ctypes.create_string_buffer(64) for _ in range(3))
libc.sem_init(semaphore, 0, 0)
libc.pthread_mutex_lock(mutex)

measure(libc.sem_timedwait, semaphore)
measure(libc.sem_clockwait, semaphore, time.CLOCK_REALTIME)
measure(libc.sem_clockwait, semaphore, time.CLOCK_MONOTONIC, clock=time.CLOCK_MONOTONIC)
measure(libc.pthread_cond_timedwait, condition, mutex)
measure(libc.pthread_cond_clockwait, condition, mutex, time.CLOCK_REALTIME)
measure(libc.pthread_mutex_timedlock, mutex)
measure(libc.clock_nanosleep, time.CLOCK_REALTIME, ABSOLUTE, after=[None])
