/*
 * Decides whether a taken router port is a fault or only a note.  A second
 * Ollama often has the default port, on a machine whose clients are all direct.
 * The empty file STATE/router-used records that the router has had a client.
 */
#ifndef DROVER_CORE_ROUTER_PORT_H
#define DROVER_CORE_ROUTER_PORT_H

#include "core/module.h"
#include "shm/finding_table.h"

struct router_port {
	bool	is_loaded, was_used;
	bool	has_note;
};

/* At each tick, turn the finding about an unused default port into a note. */
void	router_port_check(struct router_port *port,
	    const struct core_services *core, struct finding_list *findings);
/* Add its row to the table "server_note".  Returns 0 or a negative errno. */
int	router_port_add_note(const struct router_port *port,
	    const struct core_services *core, struct table_image *image);

#endif
