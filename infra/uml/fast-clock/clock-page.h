/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
#pragma once
#include <linux/types.h>

/* The kernel's clock as of its last update. It is at the end of the vDSO's only page, which every process maps read-only. */
struct clock_page {
	/* Odd during an update. x86 keeps loads and stores in order, so volatile is enough. */
	u32 sequence;
	/* 0 while the kernel's clock source is not the TSC. */
	u32 multiplier;
	u32 shift;
	u64 cycles;
	u64 shifted_ns;
	u64 monotonic_ns;
	u64 real_offset_ns;
};

#define CLOCK_PAGE_OFFSET (4096 - sizeof(struct clock_page))

static inline u64 read_cycles(void)
{
	u32 low, high;

	asm volatile("lfence; rdtsc" : "=a"(low), "=d"(high) : : "memory");
	return (u64)high << 32 | low;
}
