/*
 * fencer: runs a program while its fencing lease is renewed, and kills it when the lease expires (README.md).
 *
 *     fencer --socket PATH [--alias NAME] [--user NAME] [--grace-ms N] -- PROGRAM ARGUMENTS...
 */
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "clock.h"
#include "requests.h"

/* The limit of a single extension, so that a calculation error in node-agent cannot grant an unbounded lease. */
enum { LEASE_MAX_MS = 60000 };
/* The fencer kills the program this long before the kernel timer would, so that it can log the kill and keep running. */
enum { KILL_EARLIER_MS = 100 };
enum { RESTART_MIN_MS = 200, RESTART_MAX_MS = 5000, STABLE_RUN_MS = 30000 };

static struct program program;
static int64_t grace_ms = 2000;

static struct {
	pid_t pid; /* 0 if the program is not running. */
	int64_t epoch;
	int64_t released_epoch; /* Extensions for this epoch or an older one are rejected. */
	int64_t deadline_ms;
	int64_t started_ms;
	int64_t restart_at_ms; /* When to restart the program after an unrequested exit. */
	int64_t restart_pause_ms;
	int64_t starts;
	int last_status; /* The status from waitpid. */
	bool stop_requested;
	bool exiting; /* The fencer received SIGTERM or SIGINT. */
} state;

static void start(void)
{
	/* Arm the timer first, so that the program never runs without a deadline. */
	if (!deadline_set(state.deadline_ms)) _exit(70);
	state.restart_at_ms = 0;
	state.stop_requested = false;
	state.started_ms = boot_time_ms();
	state.pid = child_start(&program);
	if (state.pid < 0) {
		fprintf(stderr, "cannot fork: %s\n", strerror(errno));
		state.pid = 0;
		state.restart_at_ms = state.started_ms + RESTART_MAX_MS;
		return;
	}
	state.starts++;
	fprintf(stderr, "epoch %" PRId64 ": started pid %d\n", state.epoch, state.pid);
}

static void request_stop(const char *why)
{
	if (state.pid == 0 || state.stop_requested) return;
	fprintf(stderr, "epoch %" PRId64 ": %s: stopping pid %d\n", state.epoch, why, state.pid);
	state.stop_requested = true;
	kill(state.pid, SIGTERM);
}

/* Returns why an extension is rejected, or NULL if it is allowed. */
static const char *rejection_reason(const struct request *request, int64_t now_ms)
{
	if (request->epoch <= state.released_epoch) return "this epoch was released";
	if (request->deadline_ms <= now_ms) return "the deadline has passed";
	if (request->deadline_ms > now_ms + LEASE_MAX_MS) return "the deadline is too far ahead";
	if (state.exiting) return "the fencer is exiting";
	if (request->epoch < state.epoch) return "the epoch is older than the current one";
	if (state.pid != 0 && request->epoch != state.epoch) return "the program runs in another epoch";
	if (state.stop_requested) return "the program is stopping";
	return NULL;
}

static void extend(const struct request *request)
{
	if (request->epoch != state.epoch) state.deadline_ms = state.restart_at_ms = state.restart_pause_ms = 0;
	state.epoch = request->epoch;
	if (request->deadline_ms > state.deadline_ms) state.deadline_ms = request->deadline_ms;
	if (state.pid == 0) {
		if (state.restart_at_ms == 0) start();
	} else if (!deadline_set(state.deadline_ms)) {
		_exit(70);
	}
}

static void write_response(const char *rejection, char *text, int size)
{
	const char *name = state.pid == 0 ? "waiting" : state.stop_requested ? "stopping" : "running";
	int written = snprintf(text, (size_t)size,
												 "{\"version\":1,\"state\":\"%s\",\"epoch\":%" PRId64 ",\"pid\":%d,\"deadlineMs\":%" PRId64
												 ",\"nowMs\":%" PRId64 ",\"starts\":%" PRId64 ",\"lastExit\":{\"code\":%d,\"signal\":%d}",
												 name, state.epoch, state.pid, state.deadline_ms, boot_time_ms(), state.starts,
												 WIFEXITED(state.last_status) ? WEXITSTATUS(state.last_status) : 0,
												 WIFSIGNALED(state.last_status) ? WTERMSIG(state.last_status) : 0);
	snprintf(text + written, (size_t)(size - written), rejection == NULL ? "}" : ",\"refused\":\"%s\"}", rejection);
}

static void handle(const struct request *request, char *text, int size)
{
	const char *rejection = NULL;
	switch (request->kind) {
		case REQUEST_STATUS:
			break;
		case REQUEST_EXTEND:
			rejection = rejection_reason(request, boot_time_ms());
			if (rejection == NULL) extend(request);
			break;
		case REQUEST_STOP:
			if (request->epoch > state.released_epoch) state.released_epoch = request->epoch;
			if (request->epoch >= state.epoch) {
				state.restart_at_ms = 0;
				request_stop("node-agent requested a stop");
			}
			break;
		default:
			rejection = "unknown request";
	}
	write_response(rejection, text, size);
}

/* Reaps the program. If it exited unrequested, schedules a restart with exponential back-off, which needs a valid lease. */
static void reap(void)
{
	int status;
	if (state.pid == 0 || waitpid(state.pid, &status, WNOHANG) != state.pid) return;
	int64_t now_ms = boot_time_ms();
	fprintf(stderr, "epoch %" PRId64 ": pid %d exited with %s %d\n", state.epoch, state.pid,
					WIFSIGNALED(status) ? "signal" : "exit code", WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	state.pid = 0;
	state.last_status = status;
	if (!deadline_set(0)) _exit(70);
	bool was_stable = now_ms - state.started_ms > STABLE_RUN_MS;
	if (was_stable || state.restart_pause_ms == 0) state.restart_pause_ms = RESTART_MIN_MS;
	else if ((state.restart_pause_ms *= 2) > RESTART_MAX_MS) state.restart_pause_ms = RESTART_MAX_MS;
	if (!state.stop_requested && !state.exiting) state.restart_at_ms = now_ms + state.restart_pause_ms;
	state.stop_requested = false;
}

/* Runs the actions that are due. Returns the poll timeout in milliseconds, or -1 to wait for the next event. */
static int run_due_actions(void)
{
	int64_t now_ms = boot_time_ms();
	if (state.pid == 0) {
		if (state.restart_at_ms == 0) return -1;
		if (state.deadline_ms - KILL_EARLIER_MS <= now_ms) {
			state.restart_at_ms = 0;
			return -1;
		}
		if (state.restart_at_ms > now_ms) return (int)(state.restart_at_ms - now_ms);
		start();
		return 0;
	}
	int64_t stop_ms = state.deadline_ms - grace_ms, kill_ms = state.deadline_ms - KILL_EARLIER_MS;
	if (now_ms >= kill_ms) {
		fprintf(stderr, "epoch %" PRId64 ": the lease has expired: killing pid %d\n", state.epoch, state.pid);
		kill(state.pid, SIGKILL);
		return KILL_EARLIER_MS;
	}
	if (now_ms >= stop_ms && grace_ms > 0) request_stop("node-agent did not renew the lease");
	return (int)((state.stop_requested || grace_ms == 0 || now_ms >= stop_ms ? kill_ms : stop_ms) - now_ms);
}

/* Requests real-time priority and locked memory, so that CPU load and paging cannot delay the kill. */
static void raise_priority(void)
{
	struct sched_param priority = {.sched_priority = 1};
	if (sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &priority) != 0)
		fprintf(stderr, "continuing without a real-time priority: %s\n", strerror(errno));
	if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0) fprintf(stderr, "continuing without locked memory: %s\n", strerror(errno));
}

static _Noreturn void serve(int signals)
{
	for (;;) {
		int timeout_ms = run_due_actions();
		if (state.exiting && state.pid == 0) exit(0);
		struct pollfd polled[CLIENTS_MAX + 2] = {{.fd = signals, .events = POLLIN}};
		int count = requests_poll(polled + 1);
		if (poll(polled, (nfds_t)count + 1, timeout_ms) <= 0) continue;
		struct signalfd_siginfo info;
		while (read(signals, &info, sizeof(info)) == sizeof(info)) {
			if (info.ssi_signo == SIGCHLD) reap();
			else {
				state.exiting = true;
				request_stop("the fencer is stopping");
			}
		}
		requests_serve(polled + 1, count, handle);
	}
}

static const char *parse(int argc, char **argv)
{
	static const struct option options[] = {
			{"socket", required_argument, NULL, 's'}, {"alias", required_argument, NULL, 'a'},
			{"user", required_argument, NULL, 'u'},   {"grace-ms", required_argument, NULL, 'g'},
			{NULL, 0, NULL, 0},
	};
	const char *path = NULL;
	for (int option; (option = getopt_long(argc, argv, "+", options, NULL)) != -1;) {
		if (option == 's') path = optarg;
		else if (option == 'a') program.alias = optarg;
		else if (option == 'u') program.user = optarg;
		else if (option == 'g') grace_ms = strtol(optarg, NULL, 10);
		else return NULL;
	}
	program.argv = argv + optind;
	return optind < argc ? path : NULL;
}

int main(int argc, char **argv)
{
	setvbuf(stderr, NULL, _IOLBF, 0);
	const char *path = parse(argc, argv);
	if (path == NULL) {
		fprintf(stderr, "usage: fencer --socket PATH [--alias NAME] [--user NAME] [--grace-ms N] -- PROGRAM ARGUMENTS...\n");
		return 64;
	}
	sigset_t watched;
	sigemptyset(&watched);
	for (const int *one = (const int[]){SIGCHLD, SIGTERM, SIGINT, 0}; *one != 0; one++) sigaddset(&watched, *one);
	sigprocmask(SIG_BLOCK, &watched, NULL);
	int signals = signalfd(-1, &watched, SFD_CLOEXEC | SFD_NONBLOCK);
	if (signals < 0 || !deadline_open() || !requests_listen(path)) {
		fprintf(stderr, "cannot start: %s: %s\n", path, strerror(errno));
		return 71;
	}
	program.nice = getpriority(PRIO_PROCESS, 0);
	raise_priority();
	serve(signals);
}
