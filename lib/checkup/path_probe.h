/*
 * Tests the network path to a TLS port of another node.  A probe sends one
 * small and a few full-sized packets, which together form an invalid TLS
 * record.  A working server reads all of it and then closes the connection.
 */
#ifndef DROVER_CHECKUP_PATH_PROBE_H
#define DROVER_CHECKUP_PATH_PROBE_H

#include <stddef.h>

#define PATH_PROBES_MAX	64

enum path_result {
	PATH_UNKNOWN,		/* the probe could not be made */
	PATH_WORKS,
	PATH_CLOSED,		/* no connection; see "error" */
	PATH_SILENT,		/* only the peer's kernel responds */
	PATH_BLACK_HOLE		/* only the small packet arrived */
};

struct path_probe {
	char			address[64];	/* numeric, with the port */
	enum path_result	result;
	int			error;		/* an errno value */
	int			mtu;		/* size of the large packets */
};

/* Run up to PATH_PROBES_MAX probes at once.  Blocks for up to five seconds. */
void	path_probe_run(struct path_probe *probes, size_t count);

#endif
