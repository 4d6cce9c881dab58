/* Tells a server's own error from text that it repeats from a request. */
#ifndef DROVER_ERRORS_ERROR_ECHO_H
#define DROVER_ERRORS_ERROR_ECHO_H

#include "errors/known_error.h"

/*
 * Return true if every phrase by which a response matches its row also occurs
 * in the body of the request, so that the client may have chosen the row.  The
 * body is not decoded, and may be empty.
 */
bool	error_echo_detect(const struct known_error *error, const char *message,
	    int status, const char *body, size_t length);

#endif
