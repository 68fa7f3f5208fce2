#pragma once
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

enum request_kind { REQUEST_STATUS, REQUEST_EXTEND, REQUEST_STOP, REQUEST_UNKNOWN };

struct request {
	enum request_kind kind;
	int64_t epoch;
	int64_t deadline_ms;
};

enum { CLIENTS_MAX = 8 };

/* Writes the response to a request into `response`, as one line without the newline. */
typedef void (*request_handler)(const struct request *request, char *response, int size);

/* Listens on a Unix socket that only this user can connect to. Replaces an existing socket at that path. */
bool requests_listen(const char *path);

/* Fills `polled` (room for CLIENTS_MAX + 1 entries) with the descriptors to wait for, and returns their number. */
int requests_poll(struct pollfd *polled);

/* Handles the pending requests and accepts a new client. */
void requests_serve(const struct pollfd *polled, int count, request_handler handle);
