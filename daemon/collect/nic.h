/*
 * Network interface metrics.  Counters come from a single read of
 * /proc/net/dev, and the link state from /sys/class/net/NAME.
 *
 * An interface is physical if it is backed by a device.  Physical interfaces
 * and those with a kernel type (bond, bridge, vlan, wireguard and so on) are
 * listed, but veth, tap and dummy interfaces are not.  If there are no
 * physical interfaces, as in a container, all but the loopback are listed.
 * Traffic on a bond or bridge also crosses a physical interface, so the node's
 * totals include only physical interfaces, if there are any.
 */
#ifndef DROVER_COLLECT_NIC_H
#define DROVER_COLLECT_NIC_H

#include "collect/round.h"
#include "collect/source.h"

struct nic_counts {
	double	in, in_packets, in_errors, in_drops;
	double	out, out_packets, out_errors, out_drops;
};

struct nic {
	char			name[24];	/* e.g. "nic/eth0" */
	char			label[24];	/* interface type, if any */
	struct collect_source		operstate;
	struct collect_source		carrier_changes;
	struct nic_counts	before;
	struct nic_counts	now;
	bool			physical;
	bool			listed;
	bool			seen;
	bool			gone;
};

struct nics {
	char		*root;
	struct collect_source	 dev;
	struct nic	*nics;		/* sorted by name */
	size_t		 count;
	/* For each line of /proc/net/dev, the interface last seen there. */
	size_t		*order;
};

void	nics_open(struct nics *nics, const char *root);
void	nics_close(struct nics *nics);
void	nics_rescan(struct nics *nics, struct source_buffer *buffer);
void	nics_sample(struct nics *nics, struct collect_round *round);

/*
 * Parse one line of /proc/net/dev.  Returns false if it does not describe an
 * interface.  name is set to "" if it is too long.
 */
bool	nic_parse(struct collect_text line, char name[16],
	    struct nic_counts *counts);
/* Return 1 if the link is up, 0 if it is down, or NaN if unknown. */
double	operstate_parse(struct collect_text text);

#endif
