/*
 * Probes the routers of the other nodes, because the cores' links say nothing
 * about them.  A firewall may block the router of a node that is up, and a node
 * is declared down if only its core hangs.  Main thread only.
 */
#ifndef DROVER_ROUTER_PEER_WATCH_H
#define DROVER_ROUTER_PEER_WATCH_H

#include "checkup/path_probe.h"
#include "process/io_thread.h"
#include "router/catalog/core_snapshot.h"
#include "shm/finding_table.h"

struct watched_peer;

/* Must be zeroed before peer_watch_init(). */
struct peer_watch {
	struct watched_peer	*peers;
	size_t			 count;
	size_t			 turn;	/* where the next round starts */
	struct io_thread	 thread;
	size_t			 probe_count;
	struct path_probe	 probes[PATH_PROBES_MAX];
};

void	peer_watch_init(struct peer_watch *watch);
/*
 * Read the nodes from a new image.  If a model would otherwise be unavailable,
 * change the image to keep using a node that is down or unknown, if its router
 * still responds.
 */
void	peer_watch_update(struct peer_watch *watch, struct core_image *image,
	    int64_t now_ms);
/* Collect and start probes.  Returns true if the image must be read again. */
bool	peer_watch_poll(struct peer_watch *watch, int64_t now_ms);
/* Probe a node soon, because a request to it has not succeeded. */
void	peer_watch_suspect(struct peer_watch *watch, const char *node);
/* Add the peer.unreachable and net.mtu findings of the node's router. */
void	peer_watch_report(const struct peer_watch *watch, const char *node,
	    struct finding_list *list);

#endif
