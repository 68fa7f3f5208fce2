/* A job's own /tmp, /var/tmp and /dev/shm. `job` is a name that is unique on the node. */
#pragma once
#include <sys/types.h>

#pragma GCC visibility push(hidden)

/*
 * Creates the job's directories, unless an earlier task has. The job keeps the node's directory if that is its working
 * directory or the one that it was submitted from, because its results are there.
 */
void create_private_tmp(const char *job, const char *working_directory, const char *submit_directory);

/*
 * Mounts those that exist for the calling thread, with the entries of the node's directories that the job may need.
 * `working_directory` may be empty.
 */
void enter_private_tmp(const char *job, uid_t user, const char *working_directory);

/* Calls `remove_tree` for each of them. */
void remove_private_tmp(const char *job, void (*remove_tree)(char *path));

#pragma GCC visibility pop
