/*
 * SLURM plugin, see spank(8) and ADR 86. It flushes the shared file system before slurmstepd reports the end of a step. Its arguments
 * in plugstack.conf are the type of the file system, its mount point, and a file on it that shows evictions.
 *
 * Only a worker thread touches the mount, because no signal interrupts syncfs. slurmstepd can finish without a blocked thread,
 * but would wait for a blocked child process.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "job-control.h"

/* The part of SLURM's plugin interface that is used here, so that the build host needs no SLURM headers. */
typedef struct spank_handle *spank_t;
enum { S_JOB_ID = 2, S_JOB_STEPID = 3, S_JOB_LOCAL_TASK_COUNT = 6, S_TASK_EXIT_STATUS = 13 };
#define SLURM_BATCH_SCRIPT 0xfffffffb
#define SLURM_EXTERN_CONT 0xfffffffc
int spank_get_item(spank_t spank, int item, ...);
int spank_getenv(spank_t spank, const char *name, char *value, int size);
void slurm_error(const char *format, ...);

const char plugin_name[] = "cluster-os-flush";
const char plugin_type[] = "spank";
/* SLURM loads only plugins of its own release: 24.11. */
const unsigned int plugin_version = 24 << 16 | 11 << 8;
const unsigned int spank_plugin_version = 1;

enum { ARGUMENT_TYPE, ARGUMENT_MOUNT_POINT, ARGUMENT_OPEN_FILE, ARGUMENT_COUNT };
enum { OPEN_SECONDS = 1, POLL_SECONDS = 10 };
#define LOAN_PREFIX "pod-loan@"

struct mount {
  dev_t device;
  char type[64];
};

/* One slurmstepd runs one step. */
static struct {
  uint32_t job, id, running_tasks;
  bool has_started, needs_flush, has_failed;
} step;

static struct {
  bool has_started;
  /* Copies, because an abandoned thread outlives the plugin's arguments. */
  char mount_point[256], open_file[256];
  sem_t opened, requested, flushed;
  int error;
} worker;

/* The job of an srun that runs outside any step, or 0. */
static uint32_t srun_job;

/* Finds the topmost mount on a path, without touching it. */
static bool find_mount(const char *mount_point, struct mount *mount) {
  FILE *table = fopen("/proc/self/mountinfo", "re");
  if (table == NULL) return false;
  bool is_found = false;
  char *line = NULL, path[256];
  size_t size = 0;
  unsigned int major, minor;
  while (getline(&line, &size, table) > 0) {
    if (sscanf(line, "%*u %*u %u:%u %*s %255s", &major, &minor, path) != 3 || strcmp(path, mount_point) != 0) continue;
    const char *rest = strstr(line, " - ");
    is_found = rest != NULL && sscanf(rest, " - %63s", mount->type) == 1;
    mount->device = makedev(major, minor);
  }
  free(line);
  fclose(table);
  return is_found;
}

/* The file is missing until storage-agent has created it. */
static int open_storage(void) {
  int file = open(worker.open_file, O_RDWR | O_CLOEXEC);
  return file >= 0 ? file : open(worker.mount_point, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/*
 * syncfs reports the write errors since the descriptor was opened, but can succeed after an eviction. Reading from a writable
 * descriptor that is older than the eviction always fails.
 */
static void *serve_flushes(void *unused) {
  int file = open_storage();
  sem_post(&worker.opened);
  for (;;) {
    char byte;
    if (sem_wait(&worker.requested) != 0) continue;
    if (file < 0) file = open_storage();
    bool is_stored = file >= 0 && syncfs(file) == 0 && (read(file, &byte, 1) >= 0 || errno == EISDIR);
    worker.error = is_stored ? 0 : errno;
    sem_post(&worker.flushed);
  }
  return unused;
}

static bool wait_for(sem_t *event, int seconds) {
  struct timespec deadline;
  clock_gettime(CLOCK_MONOTONIC, &deadline);
  deadline.tv_sec += seconds;
  while (sem_clockwait(event, CLOCK_MONOTONIC, &deadline) != 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

/* Starts the worker if the file system is mounted. Returns 0 or an error number. */
static int start_worker(char **argv) {
  struct mount mount;
  if (worker.has_started || !find_mount(argv[ARGUMENT_MOUNT_POINT], &mount) || strcmp(mount.type, argv[ARGUMENT_TYPE]) != 0) return 0;
  snprintf(worker.mount_point, sizeof worker.mount_point, "%s", argv[ARGUMENT_MOUNT_POINT]);
  snprintf(worker.open_file, sizeof worker.open_file, "%s", argv[ARGUMENT_OPEN_FILE]);
  sem_init(&worker.opened, 0, 0);
  sem_init(&worker.requested, 0, 0);
  sem_init(&worker.flushed, 0, 0);
  sigset_t all, previous;
  pthread_t thread;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &previous);
  int error = pthread_create(&thread, NULL, serve_flushes, NULL);
  pthread_sigmask(SIG_SETMASK, &previous, NULL);
  worker.has_started = error == 0;
  if (worker.has_started) wait_for(&worker.opened, OPEN_SECONDS);
  return error;
}

/* Returns once the step's writes are stored, or its job is no longer running. SLURM ignores what the exit hooks return. */
static void flush_step(spank_t spank, char **argv) {
  /* slurmstepd sets this variable whenever a task exits. */
  char node[256] = "";
  spank_getenv(spank, "SLURMD_NODENAME", node, sizeof node);
  int error = start_worker(argv);
  if (worker.has_started) {
    sem_post(&worker.requested);
    /* Nothing is logged during a stall: the message would go to the job's log, and block too. */
    while (!wait_for(&worker.flushed, POLL_SECONDS)) {
      if (!has_job_ended(step.job, node)) continue;
      step.needs_flush = false;
      return;
    }
    error = worker.error;
  }
  if (error == 0) return;
  step.needs_flush = false;
  if (!step.has_failed) reject_job(step.job, node);
  slurm_error("cannot flush shared storage on %s: %s. Output of job %u may be incomplete. Run it again, unless it was requeued.", node,
              strerror(error), step.job);
}

/* srun writes the tasks' output on its own node, which may not be part of the job. */
static void flush_srun_output(dev_t device) {
  DIR *files = opendir("/proc/self/fd");
  if (files == NULL) return;
  for (struct dirent *entry; (entry = readdir(files)) != NULL;) {
    int file = atoi(entry->d_name);
    struct statx status;
    if (entry->d_name[0] == '.' || (fcntl(file, F_GETFL) & O_ACCMODE) == O_RDONLY) continue;
    if (statx(file, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &status) != 0 || !S_ISREG(status.stx_mode)) continue;
    if (makedev(status.stx_dev_major, status.stx_dev_minor) != device || fsync(file) == 0) continue;
    slurm_error("cannot flush the output to shared storage: %s. It may be incomplete, so run the command again.", strerror(errno));
    _exit(EXIT_FAILURE);
  }
  closedir(files);
}

/* srun would exit with its tasks' status, even if their job was cancelled afterwards. */
static void finish_srun(char **argv) {
  struct mount mount;
  if (!find_mount(argv[ARGUMENT_MOUNT_POINT], &mount)) return;
  flush_srun_output(mount.device);
  if (strcmp(mount.type, argv[ARGUMENT_TYPE]) != 0 || !is_job_rejected(srun_job)) return;
  slurm_error("a node of job %u lost its open files on shared storage. The output may be incomplete, so run it again.", srun_job);
  _exit(EXIT_FAILURE);
}

/* Within a job, the step that runs srun flushes its output. */
int slurm_spank_local_user_init(spank_t spank, __attribute__((unused)) int argc, __attribute__((unused)) char **argv) {
  if (getenv("SLURMD_NODENAME") == NULL) spank_get_item(spank, S_JOB_ID, &srun_job);
  return 0;
}

/* Runs before the tasks do, and after slurmstepd's last change of user, which would wait for a blocked thread. */
int slurm_spank_task_post_fork(spank_t spank, int argc, char **argv) {
  if (argc < ARGUMENT_COUNT || step.has_started) return 0;
  step.has_started = true;
  char name[256] = "";
  spank_getenv(spank, "SLURM_JOB_NAME", name, sizeof name);
  spank_get_item(spank, S_JOB_ID, &step.job);
  spank_get_item(spank, S_JOB_STEPID, &step.id);
  spank_get_item(spank, S_JOB_LOCAL_TASK_COUNT, &step.running_tasks);
  step.needs_flush = step.id != SLURM_EXTERN_CONT && strncmp(name, LOAN_PREFIX, strlen(LOAN_PREFIX)) != 0;
  if (step.needs_flush) start_worker(argv);
  return 0;
}

/* srun learns of the last task's exit before slurm_spank_exit runs. The end of a batch script is reported only after it. */
int slurm_spank_task_exit(spank_t spank, int argc, char **argv) {
  if (argc < ARGUMENT_COUNT || !step.needs_flush) return 0;
  int status = 0;
  spank_get_item(spank, S_TASK_EXIT_STATUS, &status);
  if (status != 0) step.has_failed = true;
  if (--step.running_tasks == 0 && step.id != SLURM_BATCH_SCRIPT) flush_step(spank, argv);
  return 0;
}

/* By now slurmstepd has killed the step's remaining processes, and written its own part of the log. */
int slurm_spank_exit(spank_t spank, int argc, char **argv) {
  if (argc < ARGUMENT_COUNT) return 0;
  if (step.needs_flush && step.running_tasks == 0) flush_step(spank, argv);
  if (srun_job != 0) finish_srun(argv);
  return 0;
}
