#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Whether slurmctld confirms that the job no longer runs on the node. */
__attribute__((visibility("hidden"))) bool has_job_ended(uint32_t id, char *node);

/* Requeues a job that lost writes, or cancels it if it cannot be requeued. Waits for slurmctld however long that takes. */
__attribute__((visibility("hidden"))) void reject_job(uint32_t id, char *node);

/* Whether slurmctld confirms that reject_job has cancelled the job. */
__attribute__((visibility("hidden"))) bool is_job_rejected(uint32_t id);
