/*
 * etcd as a baseline for durable writes, with one or three members on
 * loopback.  Values of 200 bytes are sent over persistent connections to the
 * JSON gateway of the fastest member, which is the leader.  The cost includes
 * HTTP, as it does for real users.
 */
#ifndef DROVER_BENCH_ETCD_H
#define DROVER_BENCH_ETCD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define ETCD_VALUE_BYTES	200
#define ETCD_OUTSTANDING_MAX	64

#define ETCD_MEMBERS_MAX	3

struct etcd {
	pid_t	children[ETCD_MEMBERS_MAX];
	int	members;
	int	peer;		/* connection, or -1 without etcd */
};

/*
 * Start etcd with its data under directory.  Returns false if it is not
 * available.  Call etcd_stop() in either case.
 */
bool	etcd_start(struct etcd *server, const char *directory, int members);
void	etcd_stop(struct etcd *server);
/* Put one value and wait for the acknowledgement. */
bool	etcd_put(struct etcd *server);
/* Put values over that many connections.  Returns values per second. */
double	etcd_put_many(uint32_t count, int outstanding);

#endif
