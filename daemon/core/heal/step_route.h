/*
 * The way between the node that leads and the effectors of all nodes
 * (effector/message.h): to the effector of this node over its socket, to
 * others over the links of the cluster.  What is lost on it is said again by
 * who said it.
 */
#ifndef DROVER_CORE_STEP_ROUTE_H
#define DROVER_CORE_STEP_ROUTE_H

#include <stdbool.h>
#include <stddef.h>

#include "core/heal/effector_link.h"
#include "plan/precondition.h"

struct step_route_calls {
	/* Does this node lead? */
	bool	(*leads)(void *context);
	/* What an effector says, to the healer of the node that leads. */
	void	(*heard)(void *context, const char *node,
		    const struct effector_message *message);
	/* A canary for a backend of this node. */
	void	(*canary)(void *context, const char *target);
	/* The models of one have changed. */
	void	(*changed)(void *context, const char *target);
	/* Observe a backend of this node; model may be "". */
	void	(*observe)(void *context, const char *target, const char *model,
		    struct precondition_evidence *evidence);
	/* To another node, NULL: to who leads, for its step_route_take().
	   NULL: there is no other. */
	void	(*pass)(void *context, const char *node, const void *bytes,
		    size_t length);
	void	*context;
};

struct step_route {
	struct effector_link	 link;
	struct step_route_calls	 calls;
	const char		*node;		/* this one */
};

void	step_route_start(struct step_route *route, uv_loop_t *loop,
	    const char *runtime_directory, const char *node,
	    const struct step_route_calls *calls);
/* The loop has to run until nothing is left in it. */
void	step_route_stop(struct step_route *route);
/* From the healer. */
void	step_route_send(struct step_route *route, const char *node,
	    const struct effector_message *message);
/*
 * What came from another node, whose name is sure.  Effectors take orders
 * from none but who leads the cluster.  -EPROTO: it is no message;
 * -EPERM.
 */
int	step_route_take(struct step_route *route, const char *from,
	    bool leads, const void *bytes, size_t length);

#endif
