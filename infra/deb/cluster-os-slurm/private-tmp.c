/*
 * The job's /tmp is /tmp/.slurm-jobs/JOB, and likewise for the other two. A plain file of that name records that the job uses
 * the node's directory. This code runs as root in directories that users can write, so it works on descriptors and follows
 * no symbolic link.
 */
#define _GNU_SOURCE
#include "private-tmp.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

void slurm_error(const char *format, ...);

#define JOBS ".slurm-jobs"
static const char *const DIRECTORIES[] = {"/tmp", "/var/tmp", "/dev/shm", NULL};

#define AUTO_CLOSE __attribute__((cleanup(close_descriptor)))
static void close_descriptor(const int *descriptor) {
  int error = errno;
  if (*descriptor >= 0) close(*descriptor);
  errno = error;
}

static int open_directory(int parent, const char *name) { return openat(parent, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC); }

/* Fails unless only root can enter the directory. */
static int open_jobs(const char *directory) {
  AUTO_CLOSE int parent = open_directory(AT_FDCWD, directory);
  int jobs = open_directory(parent, JOBS);
  struct stat status;
  if (jobs < 0 || (fstat(jobs, &status) == 0 && status.st_uid == 0 && (status.st_mode & 077) == 0)) return jobs;
  close(jobs);
  errno = EPERM;
  return -1;
}

static int open_private(const char *directory, const char *job) {
  AUTO_CLOSE int jobs = open_jobs(directory);
  return open_directory(jobs, job);
}

static void report(const char *directory) {
  slurm_error("cannot use %s/" JOBS ": %s. The job uses the node's %s, so remove its files yourself.", directory, strerror(errno),
              directory);
}

/* Whether slurmstepd has mounted the job's directories, before it forked this task. */
static bool has_entered;

void create_private_tmp(const char *job, const char *working_directory, const char *submit_directory) {
  if (has_entered) return;
  for (const char *const *directory = DIRECTORIES; *directory; directory++) {
    AUTO_CLOSE int parent = open_directory(AT_FDCWD, *directory);
    mkdirat(parent, JOBS, 0700);
    AUTO_CLOSE int jobs = open_jobs(*directory);
    bool has_results = strcmp(working_directory, *directory) == 0 || strcmp(submit_directory, *directory) == 0;
    int result = jobs < 0 ? -1 : has_results ? mknodat(jobs, job, S_IFREG, 0) : mkdirat(jobs, job, 0700);
    if (result != 0 && errno != EEXIST) report(*directory);
  }
}

static bool bind_directory(int source, int target) {
  char from[64], to[64];
  snprintf(from, sizeof from, "/proc/thread-self/fd/%d", source);
  snprintf(to, sizeof to, "/proc/thread-self/fd/%d", target);
  return mount(from, to, NULL, MS_BIND | MS_REC, NULL) == 0;
}

/* Makes an entry of the node's directory appear in the job's. A file of the job with the same name takes precedence. */
static void share_entry(int entry, mode_t mode, int private, const char *name) {
  if (!S_ISDIR(mode)) {
    if (!(mode & (S_ISUID | S_ISGID))) linkat(entry, "", private, name, AT_EMPTY_PATH);
    return;
  }
  /* The mode distinguishes a mount point from a directory of the job. */
  mkdirat(private, name, 0);
  AUTO_CLOSE int target = open_directory(private, name);
  struct stat status;
  if (fstat(target, &status) == 0 && (status.st_mode & 0777) == 0) bind_directory(entry, target);
}

static bool leads_to(const char *directory, const char *name, const char *path) {
  char entry[PATH_MAX];
  int length = snprintf(entry, sizeof entry, "%s/%s", directory, name);
  return strncmp(path, entry, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* Shares the user's entries, such as files from sbcast, root's public ones, and the working directory. */
static void share_entries(const char *directory, int private, uid_t user, const char *working_directory) {
  DIR *entries = opendir(directory);
  if (entries == NULL) return;
  for (struct dirent *next; (next = readdir(entries)) != NULL;) {
    const char *name = next->d_name;
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, JOBS) == 0) continue;
    AUTO_CLOSE int entry = openat(dirfd(entries), name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    struct statx status;
    /* Cached attributes, because the entry may be the mount point of a file system that hangs. */
    if (statx(entry, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_MODE | STATX_UID, &status) != 0) continue;
    bool is_public = status.stx_uid == 0 && (status.stx_mode & S_IROTH);
    bool is_mount_point = faccessat(private, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(status.stx_mode);
    if (status.stx_uid == user || is_public || is_mount_point || leads_to(directory, name, working_directory))
      share_entry(entry, status.stx_mode, private, name);
  }
  closedir(entries);
}

/* False while a task is still creating them, and if the job has none of its own. */
static bool are_created(const char *job) {
  bool has_own = false;
  for (const char *const *directory = DIRECTORIES; *directory; directory++) {
    AUTO_CLOSE int jobs = open_jobs(*directory);
    struct stat status;
    if (jobs < 0) continue;
    if (fstatat(jobs, job, &status, AT_SYMLINK_NOFOLLOW) != 0) return false;
    has_own |= S_ISDIR(status.st_mode);
  }
  return has_own;
}

void enter_private_tmp(const char *job, uid_t user, const char *working_directory) {
  if (has_entered || !are_created(job)) return;
  /* As a slave, the namespace receives the node's later mounts, such as /home and environments. */
  if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_SLAVE | MS_REC, NULL) != 0) {
    report(DIRECTORIES[0]);
    return;
  }
  has_entered = true;
  for (const char *const *directory = DIRECTORIES; *directory; directory++) {
    AUTO_CLOSE int private = open_private(*directory, job);
    if (private < 0) continue;
    share_entries(*directory, private, user, working_directory);
    AUTO_CLOSE int target = open_directory(AT_FDCWD, *directory);
    if (fchmod(private, 01777) != 0 || !bind_directory(private, target)) report(*directory);
  }
}

/* The epilog runs in the node's namespace, where the shared directories are not mounted. Their content is therefore safe. */
void remove_private_tmp(const char *job, void (*remove_tree)(char *path)) {
  for (const char *const *directory = DIRECTORIES; *directory; directory++) {
    AUTO_CLOSE int jobs = open_jobs(*directory);
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" JOBS "/%s", *directory, job);
    if (jobs >= 0) remove_tree(path);
  }
}
