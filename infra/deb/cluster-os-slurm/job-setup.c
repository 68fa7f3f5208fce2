/*
 * SLURM plugin, see spank(8). It runs as root, with two arguments in plugstack.conf: a directory that only root can write, and
 * a program. Before a step opens any file, the plugin waits for the program and points TMPDIR at a private directory of the
 * job. It removes that directory when the job ends. A failure never fails the job or drains the node.
 *
 * With `sharing: Pool`, a job also gets its own /tmp, /var/tmp and /dev/shm, and waits for memory that pods still use.
 *
 * Prolog and Epilog belong to the site, and would drain a node that lacks the script, such as one that has not been upgraded yet.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "private-tmp.h"

/* The part of SLURM's plugin interface that is used here, so that the build host needs no SLURM headers. */
typedef struct spank_handle *spank_t;
enum { S_JOB_UID = 0, S_JOB_GID = 1, S_JOB_ID = 2, S_JOB_STEPID = 3 };
#define SLURM_BATCH_SCRIPT 0xfffffffb
enum { ESPANK_SUCCESS = 0, ESPANK_NOSPACE = 3005 };
int spank_remote(spank_t spank);
int spank_get_item(spank_t spank, int item, ...);
int spank_getenv(spank_t spank, const char *name, char *value, int size);
int spank_setenv(spank_t spank, const char *name, const char *value, int overwrite);
void slurm_error(const char *format, ...);
int slurm_spank_init(spank_t spank, int argc, char **argv);
int slurm_spank_task_init_privileged(spank_t spank, int argc, char **argv);
int slurm_spank_job_epilog(spank_t spank, int argc, char **argv);

const char plugin_name[] = "cluster-os-job-setup";
const char plugin_type[] = "spank";
/* SLURM loads only plugins of its own release: 24.11. */
const unsigned int plugin_version = 24 << 16 | 11 << 8;
const unsigned int spank_plugin_version = 1;

#define SHARING_FILE "/var/lib/cluster-os/slurm-sharing"
/* Exists while pods use memory that they have borrowed from SLURM. */
#define LENT_FILE "/var/lib/slurm-pool/lent"
#define AWAIT_MEMORY "/usr/lib/cluster-os/libexec/slurm-await-memory"

struct job {
  uid_t uid;
  char name[32];
  char directory[PATH_MAX];
};

/* The name includes the UID, so that a reused job ID never gives one user another's files. */
static bool read_job(spank_t spank, const char *base, struct job *job) {
  uint32_t id;
  if (spank_get_item(spank, S_JOB_ID, &id) != ESPANK_SUCCESS) return false;
  if (spank_get_item(spank, S_JOB_UID, &job->uid) != ESPANK_SUCCESS) return false;
  snprintf(job->name, sizeof job->name, "%u.%u", id, job->uid);
  return snprintf(job->directory, sizeof job->directory, "%s/%s", base, job->name) < (int)sizeof job->directory;
}

/* Runs a program until it exits, with nothing of the job's environment. */
static void run(char *const arguments[]) {
  char *const environment[] = {"PATH=/usr/bin:/bin", NULL};
  pid_t pid;
  int error = posix_spawn(&pid, arguments[0], NULL, NULL, arguments, environment);
  if (error != 0) {
    slurm_error("cannot run %s: %s. Reinstall cluster-os-slurm on this node.", arguments[0], strerror(error));
    return;
  }
  while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) continue;
}

/* Steps of one job may do this at the same time. Users cannot replace the entry, because they cannot write to its parent. */
static bool create_directory(spank_t spank, const struct job *job) {
  gid_t gid;
  if (spank_get_item(spank, S_JOB_GID, &gid) != ESPANK_SUCCESS) return false;
  if ((mkdir(job->directory, 0700) == 0 || errno == EEXIST) && lchown(job->directory, job->uid, gid) == 0) return true;
  slurm_error("cannot create %s: %s. The job uses /tmp instead.", job->directory, strerror(errno));
  return false;
}

static bool is_within(const char *path, const char *directory) {
  size_t length = strlen(directory);
  return strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* A path in another job's directory is not the user's choice: it was inherited from the job that submitted this one. */
static bool keeps_tmpdir(spank_t spank, const char *base, const struct job *job) {
  char value[PATH_MAX];
  int result = spank_getenv(spank, "TMPDIR", value, sizeof value);
  if (result != ESPANK_SUCCESS) return result == ESPANK_NOSPACE;
  return value[0] != '\0' && (!is_within(value, base) || is_within(value, job->directory));
}

/* TensorFlow and JAX would take most of a shared GPU's memory at their start. The user's own values stay. */
static void share_gpu_memory(spank_t spank) {
  char shards[16];
  if (spank_getenv(spank, "SLURM_SHARDS_ON_NODE", shards, sizeof shards) != ESPANK_SUCCESS) return;
  spank_setenv(spank, "TF_FORCE_GPU_ALLOW_GROWTH", "true", 0);
  spank_setenv(spank, "XLA_PYTHON_CLIENT_PREALLOCATE", "false", 0);
}

int slurm_spank_init(spank_t spank, int argc, char **argv) {
  struct job job;
  if (argc < 2 || spank_remote(spank) != 1 || !read_job(spank, argv[0], &job)) return 0;
  char uid[16];
  snprintf(uid, sizeof uid, "%u", job.uid);
  run((char *const[]){argv[1], "step", uid, NULL});
  bool exists = create_directory(spank, &job);
  if (!keeps_tmpdir(spank, argv[0], &job)) spank_setenv(spank, "TMPDIR", exists ? job.directory : "/tmp", 1);
  /* SLURM numbers GPUs by PCI address, and CUDA by speed by default. */
  spank_setenv(spank, "CUDA_DEVICE_ORDER", "PCI_BUS_ID", 0);
  share_gpu_memory(spank);
  /* After the job's first step, a working directory or an output file may be in the job's own /tmp. */
  enter_private_tmp(job.name, job.uid, "");
  return 0;
}

/* Until it executes the user's program, a task has slurmstepd's signal handling, with which it would survive scancel. */
static void restore_termination(void) {
  const int numbers[] = {SIGINT, SIGTERM};
  sigset_t set;
  sigemptyset(&set);
  for (size_t index = 0; index < sizeof numbers / sizeof *numbers; index++) {
    signal(numbers[index], SIG_DFL);
    sigaddset(&set, numbers[index]);
  }
  sigprocmask(SIG_UNBLOCK, &set, NULL);
}

/* Waits until the job fits beside the node's pods. Returns false if the task must not start. */
static bool await_memory(spank_t spank) {
  uint32_t id, step;
  char job[16];
  if (access(LENT_FILE, F_OK) != 0 || spank_get_item(spank, S_JOB_ID, &id) != ESPANK_SUCCESS) return true;
  bool is_batch = spank_get_item(spank, S_JOB_STEPID, &step) == ESPANK_SUCCESS && step == SLURM_BATCH_SCRIPT;
  snprintf(job, sizeof job, "%u", id);
  restore_termination();
  pid_t task = getpid(), child = _Fork();
  if (child < 0) return false;
  if (child == 0) {
    /* SLURM may not track the task yet, and would then miss this child when it kills the job. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != task || chdir("/") != 0) _exit(EX_TEMPFAIL);
    closefrom(STDERR_FILENO + 1);
    execle(AWAIT_MEMORY, AWAIT_MEMORY, job, is_batch ? "batch" : "step", NULL, (char *const[]){"PATH=/usr/bin:/bin", NULL});
    _exit(EX_UNAVAILABLE);
  }
  int status;
  while (waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return false;
  }
  return WIFEXITED(status) && WEXITSTATUS(status) != EX_TEMPFAIL;
}

/* A job that started before the switch to Pool already has files in the node's /tmp, which its later steps must share. */
static bool started_in_pool(const struct job *job) {
  char mode[4];
  struct stat switched;
  struct statx started;
  int file = open(SHARING_FILE, O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  bool is_pooled = read(file, mode, sizeof mode) == sizeof mode && memcmp(mode, "Pool", sizeof mode) == 0 && fstat(file, &switched) == 0;
  close(file);
  if (!is_pooled) return false;
  if (statx(AT_FDCWD, job->directory, 0, STATX_BTIME, &started) != 0 || !(started.stx_mask & STATX_BTIME)) return true;
  /* A switch in the future means that the clock was set back. */
  return started.stx_btime.tv_sec >= switched.st_mtime || switched.st_mtime > time(NULL);
}

/* By now slurmstepd has opened the output files and entered the working directory, both among the node's files. */
static void make_tmp_private(spank_t spank, const struct job *job) {
  char working[PATH_MAX], submitted[PATH_MAX];
  if (getcwd(working, sizeof working) == NULL) working[0] = '\0';
  if (spank_getenv(spank, "SLURM_SUBMIT_DIR", submitted, sizeof submitted) != ESPANK_SUCCESS) submitted[0] = '\0';
  if (started_in_pool(job)) create_private_tmp(job->name, working, submitted);
  enter_private_tmp(job->name, job->uid, working);
}

/* With cgroup v1, each of the jobs' threads would otherwise weigh as much as a daemon. slurm-sessions creates the group. */
static void join_cpu_group(void) {
  int file = open("/sys/fs/cgroup/cpu/slurm-jobs/cgroup.procs", O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  if (write(file, "0", 1) < 0) slurm_error("cannot join the jobs' CPU group: %s. The job runs outside it.", strerror(errno));
  close(file);
}

int slurm_spank_task_init_privileged(spank_t spank, int argc, char **argv) {
  struct job job;
  if (!await_memory(spank)) _exit(1);
  if (argc >= 1 && read_job(spank, argv[0], &job)) make_tmp_private(spank, &job);
  join_cpu_group();
  return 0;
}

/*
 * slurmstepd dies if the spool is full when it writes a batch script, and the file that it leaves makes every later launch of
 * that job fail. The user may own the job's directory, but cannot replace it.
 */
static void remove_batch_script(spank_t spank) {
  uint32_t id;
  char path[PATH_MAX];
  if (spank_get_item(spank, S_JOB_ID, &id) != ESPANK_SUCCESS) return;
  snprintf(path, sizeof path, "/var/lib/slurm/slurmd/job%05u/slurm_script", id);
  unlink(path);
  *strrchr(path, '/') = '\0';
  rmdir(path);
}

static void remove_tree(char *path) {
  if (remove(path) == 0 || errno == ENOENT) return;
  /* rm follows no symbolic link, even one that replaces a directory while it runs. */
  run((char *const[]){"/bin/rm", "--recursive", "--force", "--one-file-system", "--", path, NULL});
}

int slurm_spank_job_epilog(spank_t spank, int argc, char **argv) {
  struct job job;
  remove_batch_script(spank);
  if (argc < 1 || !read_job(spank, argv[0], &job)) return 0;
  remove_private_tmp(job.name, remove_tree);
  remove_tree(job.directory);
  return 0;
}
