/*
 * TCP counters from /proc/net/snmp and /proc/net/netstat, where a line of
 * names is followed by a line of values.  Columns are found by name, because
 * they differ between kernels.
 */
#ifndef DROVER_COLLECT_PROTOCOL_H
#define DROVER_COLLECT_PROTOCOL_H

#include "collect/round.h"
#include "collect/source.h"

#define PROTOCOL_COLUMNS	2

/*
 * One counter file.  The line of names and the wanted columns are cached, and
 * searched again only if that line changes.
 */
struct protocol {
	struct collect_source	 source;
	const char	*label;		/* line prefix, e.g. "Tcp:" */
	const char	*wanted[PROTOCOL_COLUMNS];
	enum node_metric metric[PROTOCOL_COLUMNS];
	/* Column index, or -1 if missing. */
	int		 column[PROTOCOL_COLUMNS];
	char		*names;
	size_t		 names_length;
};

void	protocol_open_snmp(struct protocol *protocol, const char *root);
void	protocol_open_netstat(struct protocol *protocol, const char *root);
void	protocol_close(struct protocol *protocol);
void	protocol_sample(struct protocol *protocol, struct collect_round *round);

/* Parse the file.  Missing values are NaN. */
void	protocol_parse(struct protocol *protocol, struct collect_text text,
	    double value[PROTOCOL_COLUMNS]);

#endif
