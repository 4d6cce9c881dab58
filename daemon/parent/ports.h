/*
 * The router's listening sockets.  The parent keeps them open, so that clients
 * that connect while the router is being restarted wait instead of being
 * refused.
 *
 * Each port has one socket per router thread, and the kernel balances
 * connections across them.  The first socket is bound without SO_REUSEPORT,
 * which ensures that no other droverd is using the port.
 */
#ifndef DROVER_PARENT_PORTS_H
#define DROVER_PARENT_PORTS_H

#include <stdbool.h>
#include <stddef.h>

#define PORT_SOCKETS_MAX	64
#define PORT_ADDRESS_BYTES	128

enum port_index {
	PORT_CLIENTS,
	PORT_PEERS,
	PORTS
};

/* The sockets that the configuration requires. */
struct ports_wanted {
	const char	*addresses[PORTS];	/* empty if disabled */
	size_t		 sockets;		/* sockets per port */
};

struct port {
	char	address[PORT_ADDRESS_BYTES];	/* empty if closed */
	int	sockets[PORT_SOCKETS_MAX];
	size_t	count;
	int	error;		/* last error logged */
};

struct ports {
	struct port	ports[PORTS];
	size_t		sockets;	/* per port, as last requested */
};

/*
 * Open and close sockets to match wanted.  Returns true if the router must be
 * restarted with a new set.  If an address cannot be bound, the error is
 * logged once and the old sockets are kept; the next call tries again.
 */
bool	ports_apply(struct ports *ports, const struct ports_wanted *wanted);
void	ports_close(struct ports *ports);

#endif
