#pragma once
#include <sys/types.h>

struct program {
	/* The host name that the program sees, or NULL for the real one. */
	const char *alias;
	/* The user to run as, or NULL for the fencer's user. */
	const char *user;
	/* Its nice value. */
	int nice;
	/* Its path and arguments, terminated by NULL. */
	char *const *argv;
};

/* Starts the program so that the kernel kills it when this process exits for any reason. Returns its pid, or -1. */
pid_t child_start(const struct program *program);
