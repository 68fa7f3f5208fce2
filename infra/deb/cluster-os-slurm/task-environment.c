/*
 * SLURM plugin, see spank(8). Before each task starts, it runs the programs named in plugstack.conf as the job's user, and
 * applies the "export NAME=value" and "unset NAME" lines that they print. A failure never fails the task. The programs after
 * the first belong to optional packages, and are skipped where they are not installed.
 *
 * TaskProlog does the same, but a cluster has only one, which belongs to the site, and it fails every task on a node that
 * lacks the program, such as one that has not been upgraded yet.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The part of SLURM's plugin interface that is used here, so that the build host needs no SLURM headers. */
typedef struct spank_handle *spank_t;
enum { S_JOB_ENV = 10 };
int spank_get_item(spank_t spank, int item, ...);
int spank_setenv(spank_t spank, const char *name, const char *value, int overwrite);
int spank_unsetenv(spank_t spank, const char *name);
void slurm_error(const char *format, ...);
int slurm_spank_task_init(spank_t spank, int argc, char **argv);

const char plugin_name[] = "cluster-os-task-environment";
const char plugin_type[] = "spank";
/* SLURM loads only plugins of its own release: 24.11. */
const unsigned int plugin_version = 24 << 16 | 11 << 8;
const unsigned int spank_plugin_version = 1;

/* Starts the program with its standard output on `output`. Returns 0 or an error number. */
static int start(pid_t *pid, char *program, char **environment, int output) {
  char *arguments[] = {program, NULL};
  posix_spawn_file_actions_t actions;
  int error = posix_spawn_file_actions_init(&actions);
  if (error != 0) return error;
  error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  if (error == 0) error = posix_spawn(pid, program, &actions, NULL, arguments, environment);
  posix_spawn_file_actions_destroy(&actions);
  return error;
}

static void apply(spank_t spank, char *line) {
  line[strcspn(line, "\n")] = '\0';
  char *name = strchr(line, ' ');
  if (name == NULL) return;
  *name++ = '\0';
  char *value = strchr(name, '=');
  if (value != NULL) *value++ = '\0';
  if (strcmp(line, "export") == 0 && value != NULL) spank_setenv(spank, name, value, 1);
  if (strcmp(line, "unset") == 0) spank_unsetenv(spank, name);
}

/* Applies every line from `input`, and closes it. */
static void apply_all(spank_t spank, int input) {
  FILE *lines = fdopen(input, "r");
  if (lines == NULL) {
    close(input);
    return;
  }
  char *line = NULL;
  size_t size = 0;
  while (getline(&line, &size, lines) > 0) apply(spank, line);
  free(line);
  fclose(lines);
}

static void run(spank_t spank, char *program) {
  char **environment = NULL;
  int ends[2];
  if (spank_get_item(spank, S_JOB_ENV, &environment) != 0 || pipe2(ends, O_CLOEXEC) != 0) return;
  pid_t pid;
  int error = start(&pid, program, environment, ends[1]);
  close(ends[1]);
  apply_all(spank, ends[0]);
  if (error != 0) {
    slurm_error("cannot run %s: %s. Reinstall cluster-os-slurm on this node.", program, strerror(error));
    return;
  }
  while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) continue;
}

int slurm_spank_task_init(spank_t spank, int argc, char **argv) {
  for (int index = 0; index < argc; index++) {
    if (index == 0 || access(argv[index], F_OK) == 0) run(spank, argv[index]);
  }
  return 0;
}
