/*
 * Routes messages (see effector/message.h) between the leader and the
 * effectors of all nodes.  The local effector is reached through its socket,
 * and the others through the cluster links.  The sender repeats a lost
 * message.
 */
#ifndef DROVER_CORE_STEP_ROUTE_H
#define DROVER_CORE_STEP_ROUTE_H

#include <stdbool.h>
#include <stddef.h>

#include "core/faults/faults.h"
#include "core/heal/healer.h"
#include "core/plan/precondition.h"
#include "core/publish/pipe_link.h"
#include "core/sample/backends.h"
#include "effector/message.h"

/*
 * effector_link.c: the core's connection to RUNTIME/effector.sock; see
 * pipe_link.h.  Messages sent while disconnected are dropped, because both ends
 * resend them.
 */
typedef void	effector_link_heard(void *context,
		    const struct effector_message *message);

struct effector_link {
	struct pipe_link	 link;
	effector_link_heard	*heard;
	void			*context;
	struct effector_lines	 lines;
};

void	effector_link_start(struct effector_link *link, uv_loop_t *loop,
	    const char *runtime_directory, effector_link_heard *heard,
	    void *context);
void	effector_link_send(struct effector_link *link,
	    const struct effector_message *message);

#define STEP_ROUTE_HELD_MAX	8

struct step_route_calls {
	/* Request a canary for a local backend.  The model is "" for any. */
	void	(*canary)(void *context, const char *target, const char *model);
	/* Report that the models of a local backend have changed. */
	void	(*changed)(void *context, const char *target);
	/* Collect the evidence for a local backend.  "model" may be "". */
	void	(*observe)(void *context, const char *target, const char *model,
		    struct precondition_evidence *evidence);
	/*
	 * Send to step_route_receive() on another node, or on the leader if
	 * node is NULL.  May be NULL if there are no other nodes.
	 */
	void	(*pass)(void *context, const char *node, const void *bytes,
		    size_t length);
	/* Handle the result of an EFFECTOR_TASK. */
	void	(*task_done)(void *context, const struct effector_message *);
	void	*context;
};

/* A step that waits for the effector to confirm that its server is dead. */
struct step_route_query {
	struct step_route	*route;		/* NULL if the slot is free */
	struct effector_message	 message;
	/* Its owner keeps restarting it, so a process may soon exit again. */
	bool			 is_looping;
};

struct step_route {
	struct effector_link	 link;
	struct step_route_calls	 calls;
	struct healer		*healer;	/* receives the replies */
	const char		*node;		/* name of this node */
	/* Steps whose precondition is checked after the next sample. */
	struct effector_message	 held[STEP_ROUTE_HELD_MAX];
	size_t			 held_count;
	struct log_reader	 reader;
	struct step_route_query	 queries[STEP_ROUTE_HELD_MAX];
	/* This node is being drilled until then, in CLOCK_BOOTTIME. */
	int64_t			 drill_until_ms;
	/* When a step last began to suspend this node, likewise, or 0. */
	int64_t			 suspending_ms;
};

void	step_route_start(struct step_route *route, uv_loop_t *loop,
	    const char *runtime_directory, struct healer *healer,
	    const struct step_route_calls *calls);
/* Close the route.  The caller must run the loop until it is empty. */
void	step_route_stop(struct step_route *route);
/* Dispatch the held steps.  Call this directly after each sample. */
void	step_route_release(struct step_route *route);
/* Send a message from the healer to the effector of a node. */
void	step_route_send(struct step_route *route, const char *node,
	    const struct effector_message *message);
/*
 * Handle a message from an authenticated node.  Returns 0, -EPROTO if the
 * message is invalid, or -EPERM if it is a command and the sender is not the
 * leader.
 */
int	step_route_receive(struct step_route *route, const char *from,
	    bool is_leader, const void *bytes, size_t length);

/* evidence.c: the data that is checked before a destructive step. */
struct evidence_source {
	const struct faults		*faults;	/* may be NULL */
	const struct backend_status	*backends;
	size_t				 backend_count;
	const struct serving		*rows;
	const char			*node;
};

/*
 * Collect the evidence for a target from the latest sample.  If the target is a
 * node, all its backends are included.  "model" may be "".  Call from the
 * core's loop.
 */
void	evidence_collect(struct precondition_evidence *evidence,
	    const struct evidence_source *source, const char *target,
	    const char *model);

#endif
