#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Milliseconds since boot, suspended time included (CLOCK_BOOTTIME). */
int64_t boot_time_ms(void);

/*
 * Creates the deadline timer: a kernel timer on CLOCK_BOOTTIME that sends SIGKILL to this process, even if it is stopped. The
 * signal cannot be caught, and after a suspend a due timer fires before any process resumes.
 */
bool deadline_open(void);

/* Arms the timer for `at_ms` of boot_time_ms(). A time in the past kills this process at once; 0 disarms the timer. */
bool deadline_set(int64_t at_ms);
