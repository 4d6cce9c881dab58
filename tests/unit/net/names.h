/* A replacement for the C library's resolver, which sends no query. */
#ifndef DROVER_TESTS_NET_NAMES_H
#define DROVER_TESTS_NET_NAMES_H

/*
 * Every name has these literal addresses, in this order.  The list ends with
 * NULL; if it is empty, no name exists.
 */
extern const char *names_addresses[8];

/* Bind a socket to a free port of 127.0.0.1, and store the port. */
int	names_bind(char port[6]);

#endif
