// SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
/* Makes the TSC the kernel's clock source, and publishes the clock for read-clock.c. The kernel's vma.c includes this file. */
#include <linux/clocksource.h>
#include <linux/delay.h>
#include <linux/pvclock_gtod.h>
#include <linux/timekeeper_internal.h>

#include "clock-page.h"

static u64 read_source(struct clocksource *unused)
{
	return read_cycles();
}

static struct clocksource cycle_source = {
	.name = "tsc",
	.rating = 400,
	.read = read_source,
	.mask = CLOCKSOURCE_MASK(64),
	.flags = CLOCK_SOURCE_IS_CONTINUOUS,
};

static int publish_clock(struct notifier_block *unused, unsigned long was_set, void *data)
{
	const struct timekeeper *keeper = data;
	const struct tk_read_base *base = &keeper->tkr_mono;
	volatile struct clock_page *page = page_address(um_vdso) + CLOCK_PAGE_OFFSET;

	page->sequence++;
	page->multiplier = base->clock == &cycle_source ? base->mult : 0;
	page->shift = base->shift;
	page->cycles = base->cycle_last;
	page->shifted_ns = base->xtime_nsec;
	page->monotonic_ns = base->base;
	page->real_offset_ns = keeper->offs_real;
	page->sequence++;
	return NOTIFY_OK;
}

/* Reads the TSC and the host's clock together. The host can interrupt an attempt, so the shortest one counts. */
static void __init sample(u64 *cycles, u64 *ns)
{
	u64 shortest = U64_MAX;

	for (int attempt = 0; attempt < 100; attempt++) {
		u64 before = read_cycles(), now = ktime_get_raw_ns(), took = read_cycles() - before;

		if (took >= shortest)
			continue;
		shortest = took;
		*cycles = before;
		*ns = now;
	}
}

static int __init start_clock(void)
{
	static struct notifier_block notifier = { .notifier_call = publish_clock };
	u64 cycles[2], ns[2];

	BUG_ON(vdso_end - vdso_start > CLOCK_PAGE_OFFSET);
	memset(page_address(um_vdso) + CLOCK_PAGE_OFFSET, 0, sizeof(struct clock_page));
	sample(&cycles[0], &ns[0]);
	msleep(200);
	sample(&cycles[1], &ns[1]);
	pvclock_gtod_register_notifier(&notifier);
	return clocksource_register_khz(&cycle_source, (cycles[1] - cycles[0]) * NSEC_PER_MSEC / (ns[1] - ns[0]));
}
late_initcall(start_clock);
