/*
 * Sends notifications about faults to the receivers listed under notify in
 * drover.conf(5) of any node.  The leader decides what is due, and asks a node
 * that has the receiver to deliver it, one notification at a time per receiver.
 * Deliveries are recorded in the audit log, so that the next leader does not
 * repeat them.  The loss of the leader is reported by one node in each group of
 * nodes that can reach each other.  Without the log, each node reports its own
 * faults.
 */
#ifndef DROVER_CORE_NOTIFY_H
#define DROVER_CORE_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>
#include <uv.h>

#include "config/config.h"
#include "core/publish/peers.h"
#include "core/state/shared.h"

#define NOTIFY_TEXT_BYTES	257

struct local_faults;
struct notifier;
struct stops;

struct notify_options {
	uv_loop_t		*loop;
	struct shared		*shared;
	const char		*node;
	const char		*state_directory;
	const char		*runtime_directory;
	const char		*cluster;	/* its name, or "" */
	struct local_faults	*local;
	const struct stops	*stops;		/* may be NULL */
	struct event_sink	*sink;
	const struct peers	*peers;
	/* The name of the current leader, or "".  It is updated in place. */
	const char		*leader;
	/* Send a message to a linked node, for its notify_receive(). */
	void			(*send)(void *context, const char *node,
				    const char *text);
	/* Return true if the node is the leader, and is trusted as such. */
	bool			(*obeys)(void *context, const char *node);
	/* Return true if the fault's finding has gone.  May be NULL. */
	bool			(*is_cleared)(void *context,
				    const struct row_fault *fault);
	/* See reconcile_is_unverified().  May be NULL. */
	bool			(*is_unverified)(void *context,
				    const struct row_fault *fault);
	/* See healer_will_replace().  May be NULL. */
	bool			(*is_outdated)(void *context,
				    const struct row_plan *plan);
	void			*context;
};

/* Create a notifier.  Returns NULL if out of memory. */
struct notifier *notify_make(const struct notify_options *options);
void	notify_free(struct notifier *notify);

/* The argument of notify_poll(), which is called at least once per tick. */
struct notify_nobody {
	/* The UNIX time since which there has been no leader, or 0. */
	int64_t	since_ms;
	char	text[NOTIFY_TEXT_BYTES];	/* the reason */
	bool	led;		/* a leader is known */
	bool	is_local;	/* only this node knows the reason */
};
void	notify_poll(struct notifier *notify, const struct config *config,
	    const struct notify_nobody *nobody);
/* Return the argument of the last poll, completed for a non-member node. */
const struct notify_nobody *notify_get_loss(const struct notifier *notify);
/* At each tick, notify the local faults. */
void	notify_poll_local(struct notifier *notify);
/* After their update, send the leader the next one that the history lacks. */
void	notify_send_past(struct notifier *notify);
/* Handle a message from the notifier of another node. */
void	notify_receive(void *notifier, const struct peers_node *node,
	    const char *text);
/*
 * Send a test to the named receiver, or to all if name is "". done is called
 * once, possibly before this function returns.  It receives the list of
 * receivers when all tests have finished or after a few seconds, or NULL if no
 * receiver has that name.
 */
typedef void	notify_tested(void *context, json_t *list);
void	notify_test(struct notifier *notify, const struct config *config,
	    const char *name, notify_tested *done, void *context);
/*
 * Return a new JSON list of the receivers and their status, or NULL.  A
 * receiver's member "local" has the values that only this node's users may see.
 */
json_t	*notify_list(struct notifier *notify, const struct config *config);
/*
 * Return true if the cluster has lost its last receiver, and store the reason
 * in text.  Only the leader knows this.
 */
bool	notify_lacks_receiver(const struct notifier *notify,
	    char text[NOTIFY_TEXT_BYTES]);

#endif
