// SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
/* A vDSO that reads the common clocks without a system call. It replaces the kernel's um_vdso.c. */
#include <asm/unistd.h>
#include <linux/time.h>
#include <vdso/gettime.h>

#include "clock-page.h"

static long call_kernel(long number, long first, void *second)
{
	asm volatile("syscall" : "+a"(number) : "D"(first), "S"(second) : "rcx", "r11", "memory");
	return number;
}

static int read_clock(clockid_t clock, struct __kernel_timespec *result)
{
	bool is_real = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
	bool is_monotonic = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE;
	const volatile struct clock_page *page;
	unsigned long here;

	asm("lea 0(%%rip), %0" : "=r"(here));
	page = (void *)((here & ~4095UL) + CLOCK_PAGE_OFFSET);
	if (is_real || is_monotonic) {
		u32 sequence = page->sequence, multiplier = page->multiplier;
		u64 elapsed = read_cycles() - page->cycles;
		u64 ns = page->monotonic_ns + ((elapsed * multiplier + page->shifted_ns) >> page->shift);

		if (is_real)
			ns += page->real_offset_ns;
		/* The kernel handles the rare cases: a concurrent update, and a product that could overflow. */
		if (multiplier != 0 && elapsed < 1UL << 31 && sequence % 2 == 0 && sequence == page->sequence) {
			result->tv_sec = ns / NSEC_PER_SEC;
			result->tv_nsec = ns % NSEC_PER_SEC;
			return 0;
		}
	}
	return call_kernel(__NR_clock_gettime, clock, result);
}

int __vdso_clock_gettime(clockid_t clock, struct __kernel_timespec *result)
{
	return read_clock(clock, result);
}

int __vdso_gettimeofday(struct __kernel_old_timeval *result, struct timezone *zone)
{
	struct __kernel_timespec now;

	if (!result || zone)
		return call_kernel(__NR_gettimeofday, (long)result, zone);
	read_clock(CLOCK_REALTIME, &now);
	result->tv_sec = now.tv_sec;
	result->tv_usec = now.tv_nsec / NSEC_PER_USEC;
	return 0;
}

__kernel_old_time_t __vdso_time(__kernel_old_time_t *result)
{
	struct __kernel_timespec now;

	read_clock(CLOCK_REALTIME, &now);
	if (result)
		*result = now.tv_sec;
	return now.tv_sec;
}
