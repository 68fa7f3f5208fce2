/* Queries and stops a step's own job. It runs only SLURM's programs, because a rollback removes this package's while steps run. */
#define _GNU_SOURCE
#include "job-control.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define REASON "lost its open files on shared storage"
enum { REQUEUE_ATTEMPTS = 3, RETRY_SECONDS = 2 };
enum state { UNKNOWN, RUNNING, ENDED };

struct job {
  /* Such as 12_3. The numeric ID of an array's last task would select the whole array. */
  char name[64];
  int is_batch, can_requeue;
};

/* Runs a program, and returns whether it succeeded. Its output goes to `output`, or nowhere if that is -1. */
static bool run(char *const arguments[], int output) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, output < 0 ? STDERR_FILENO : output, STDOUT_FILENO);
  pid_t pid;
  int status, error = posix_spawn(&pid, arguments[0], &actions, NULL, arguments, (char *const[]){"PATH=/usr/bin:/bin", NULL});
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return false;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return false;
  }
  return status == 0;
}

/* Selects by node, because the job may have been restarted elsewhere while this node was unreachable. */
static enum state query(uint32_t id, char *node, struct job *job) {
  int file = memfd_create("squeue", MFD_CLOEXEC);
  FILE *output = fdopen(file, "r");
  if (output == NULL) {
    close(file);
    return UNKNOWN;
  }
  char *const squeue[] = {"/usr/bin/squeue", "--all", "--noheader", "--nodelist", node, "--states=RUNNING,SUSPENDED,STOPPED",
                          "--Format=JobID:|,JobArrayID:|,BatchFlag:|,Requeue:|", NULL};
  enum state state = run(squeue, file) ? ENDED : UNKNOWN;
  rewind(output);
  while (state == ENDED) {
    uint32_t listed;
    int fields = fscanf(output, "%u|%63[^|]|%d|%d|", &listed, job->name, &job->is_batch, &job->can_requeue);
    if (fields == EOF) break;
    state = fields != 4 ? UNKNOWN : listed == id ? RUNNING : ENDED;
  }
  fclose(output);
  return state;
}

bool has_job_ended(uint32_t id, char *node) {
  struct job job;
  return query(id, node, &job) == ENDED;
}

void reject_job(uint32_t id, char *node) {
  struct job job;
  int attempts = 0;
  for (enum state state; (state = query(id, node, &job)) != ENDED; sleep(RETRY_SECONDS)) {
    if (state == UNKNOWN) continue;
    bool requeues = job.is_batch && job.can_requeue && attempts++ < REQUEUE_ATTEMPTS;
    char selector[80], comment[400];
    snprintf(selector, sizeof selector, "JobId=%s", job.name);
    snprintf(comment, sizeof comment, "AdminComment=%s " REASON "; %s", node,
             requeues ? "the job was requeued" : "output may be incomplete");
    run((char *const[]){"/usr/bin/scontrol", "update", selector, comment, NULL}, -1);
    run(requeues ? (char *const[]){"/usr/bin/scontrol", "requeue", job.name, NULL} : (char *const[]){"/usr/bin/scancel", job.name, NULL}, -1);
  }
}

bool is_job_rejected(uint32_t id) {
  char jobs[32], comment[400] = "";
  snprintf(jobs, sizeof jobs, "--jobs=%u", id);
  char *const squeue[] = {"/usr/bin/squeue", "--noheader", jobs, "--states=CANCELLED,COMPLETING", "--Format=admin_comment:", NULL};
  int file = memfd_create("squeue", MFD_CLOEXEC);
  bool has_comment = run(squeue, file) && pread(file, comment, sizeof comment - 1, 0) > 0;
  close(file);
  return has_comment && strstr(comment, REASON) != NULL;
}
