/*
 * A mock DNS server on the loopback interface that serves SRV records.
 */
#ifndef DROVER_TESTS_NAME_SERVER_H
#define DROVER_TESTS_NAME_SERVER_H

#include <netinet/in.h>

#include <stddef.h>

struct name_server_record {
	unsigned int	 priority;
	unsigned int	 weight;
	unsigned int	 port;
	const char	*target;	/* "" is the root domain */
};

/*
 * Build the response to a query with one question, and return its length.
 * With no records, the response is NXDOMAIN.  The buffer must be large enough.
 */
size_t	name_server_answer(const unsigned char *query, size_t length,
	    const struct name_server_record *records, size_t count,
	    unsigned char *answer);

/* Start a thread that responds to every query with these records. */
void	name_server_start(struct sockaddr_in *address,
	    const struct name_server_record *records, size_t count);
void	name_server_stop(void);

#endif
