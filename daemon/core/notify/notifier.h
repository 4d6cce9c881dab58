/*
 * Declarations shared by the parts of the notifier.  A "receiver" exists once
 * in the cluster.  An "outlet" is its entry in the configuration of one node,
 * which is then one of its "holders".
 *
 *   notify.c      decides on the leader what to send, and through which holder
 *   receivers.c   derives the receivers from the nodes' offers
 *   offers.c      exchanges the offers and the directory
 *   outlets.c     runs the programs that deliver notifications
 *   leader_loss.c reports the loss of the leader through an outlet
 *   reporter.c    chooses the node that reports that loss
 *   local_alerts.c reports this node's faults while the log is unavailable
 *   past_faults.c adds those faults to the history afterwards
 *
 * Messages are JSON objects.  None contains a URL, an address of a person, a
 * command or a key.  Their member "type" is one of these:
 *
 *   offer      to each linked node: the sender's outlets and their filters
 *   directory  from the leader: the names of all nodes' outlets
 *   order      from the leader: deliver this notification
 *   result     the response to an order
 *   release    from the leader: end a reported loss of the leader
 *   past       to the leader: a local fault that has ended
 *   recorded   the response, once the fault needs no further entry
 */
#ifndef DROVER_CORE_NOTIFIER_H
#define DROVER_CORE_NOTIFIER_H

#include "core/faults/spare_file.h"
#include "core/faults/spawn.h"
#include "core/notify/notice.h"
#include "core/notify/notify.h"
#include "lib/clock.h"
#include "lib/util.h"

#define NOTIFIER_OUTLETS	16	/* the limit in drover.conf */
#define NOTIFIER_RECEIVERS	64
#define NOTIFIER_NAME_BYTES	32
#define NOTIFIER_PROBES		32

/* The failures of a receiver or of an outlet. */
struct notifier_retry {
	char		problem[SPAWN_SAID_BYTES];	/* "" if none */
	uint64_t	next_ms;	/* loop time of the next attempt */
	uint64_t	wait_ms;	/* back-off; 0 after a success */
};

/* An outlet's notifications of local faults. */
struct outlet_local {
	struct notices		 notices;
	struct spawn		*spawn;	/* delivery in progress, or NULL */
	struct fault_notice	 sent;	/* its strings are not valid */
	int64_t			 composed_ms;
	struct notifier_retry	 retry;
	bool			 is_dirty;	/* the file is out of date */
};

struct outlet {
	struct notifier		*notify;
	char			 name[NOTIFIER_NAME_BYTES]; /* "" if free */
	/* Valid until the configuration is reloaded; see outlets_sync(). */
	const struct config_notify_entry *entry;

	/* The delivery that a leader has ordered, or NULL. */
	struct spawn		*ordered;
	int64_t			 order;
	char			 leader[65];
	bool			 runs_helper;	/* drover-webhook */
	/* The last failure in full, which may quote a command or an address. */
	char			 detail[SPAWN_SAID_BYTES];

	struct outlet_local	 local;

	/* The remaining fields concern the loss of the leader. */
	struct spawn		*spawn;	/* delivery in progress, or NULL */
	struct fault_notice	 sent;	/* its strings are not valid */
	struct notifier_retry	 retry;
	int64_t			 lost_ms;	/* start of the loss, or 0 */
	struct notices_told	 told;
	bool			 unwritable;	/* see notify_nobody.is_local */
	bool			 unsent;	/* no report was delivered */
	bool			 released;	/* the end may be reported */
	bool			 covered;	/* a probed node reports it */
};

struct receiver {
	struct notifier		*notify;
	/* The offer of the first holder, and the filters that point into it. */
	json_t			*offer;
	struct config_notify_entry entry;
	/* Names of the reachable holders, best first, and of the others. */
	json_t			*holders, *absent;
	size_t			 turn;		/* index into holders */
	size_t			 failures;	/* since the last back-off */

	struct notices		 notices;
	/* The last notice sent.  Its strings are not valid. */
	struct fault_notice	 sent;
	int64_t			 order;		/* in progress, or 0 */
	char			 holder[65];	/* that has the order */
	uint64_t		 ordered_ms;	/* loop time */
	int64_t			 composed_ms;	/* the same, in cluster time */
	struct notifier_retry	 retry;
	int64_t			 last_ms;	/* UNIX time of last delivery */
	bool			 test;		/* a test was requested */
	int64_t			 test_ms;	/* start of an open test */
	/* Loop time since which a holder has waited for a release, or 0. */
	uint64_t		 restored_ms;
};

/* A search for a running node that precedes this one; see reporter.c. */
struct reporter_search {
	json_t		*candidates;	/* node names; NULL if not searching */
	size_t		 next;
	size_t		 width;		/* number of probes in a batch */
	struct reporter_probe {
		int	fd;
		size_t	candidate;
	}		 probes[NOTIFIER_PROBES];
	size_t		 count;
	uint64_t	 batch_ms;	/* loop time when the batch started */
	uint64_t	 done_ms;	/* when the search ended, or 0 */
};

struct notifier {
	struct notify_options	 options;
	struct spare_place	 place;
	const struct config	*config;	/* as of the last poll */
	struct outlet		 outlets[NOTIFIER_OUTLETS];

	struct notify_nobody	 nobody;
	/* UNIX time at which nobody.led last changed. */
	int64_t			 changed_ms;
	/* UNIX time at which it last became false, or 0. */
	int64_t			 leaderless_ms;
	int64_t			 clock_offset_ms; /* see clock_step.h */
	bool			 was_linked;	/* since this core started */
	struct reporter_search	 search;

	/* The last offer of each node, including this one, by node name. */
	json_t			*offers;
	/* The instance of each peer that has this node's current offer. */
	json_t			*informed;
	uint64_t		 synced_ms, offered_ms, listed_ms;
	/*
	 * The directory is saved on disk, so that it is known while its nodes
	 * are down, and after a power cut.  It is NULL until there is one.
	 */
	json_t			*directory;

	struct receiver		*receivers[NOTIFIER_RECEIVERS];
	size_t			 receiver_count;
	int64_t			 orders;	/* number of the last one */
	uint64_t		 polled_ms;	/* loop time */
	notify_tested		*tested;	/* NULL if no test is pending */
	void			*tested_context;
	uint64_t		 test_until_ms;
	uint64_t		 proposals;

	struct {
		size_t		 turn;		/* of the local faults */
		uint64_t	 next_ms;	/* loop time of next entry */
	}			 past;

	/* The last term in which this node has led, as of its first poll. */
	struct {
		uint64_t	 number;
		uint64_t	 last_index;	/* of the log */
		uint64_t	 start_ms;	/* loop time */
	}			 term;
};

static inline int64_t
notifier_wall_ms(void)
{
	return clock_ms(CLOCK_REALTIME);
}

/* notify.c: send a message to any node, even this one, and free it. */
void	notifier_send(struct notifier *notify, const char *node,
	    json_t *message);
/* Emit an event if this is the first failure or success in a row. */
void	notifier_note_result(struct notifier *notify, const char *name,
	    struct notifier_retry *retry, const char *problem);
/* Read what the audit log says about told->fault and the named receiver. */
void	notifier_load_history(const struct notifier *notify, const char *name,
	    struct notices_told *told);
/* Postpone the next attempt, by longer each time. */
void	notifier_back_off(const struct notifier *notify,
	    const struct config_notify_entry *entry,
	    struct notifier_retry *retry);

/* receivers.c: rebuild the receivers and their holders from the offers. */
void	receivers_sync(struct notifier *notify);
struct receiver *receivers_find(const struct notifier *notify,
	    const char *name);
void	receivers_free(struct notifier *notify);
/* Return the receiver's entry in the result of notify_list(). */
json_t	*receivers_describe(const struct receiver *receiver, bool testing);

/* offers.c: load the directory.  Returns false if out of memory. */
bool	offers_start(struct notifier *notify);
/* Send what is due.  Returns true if the receivers may have changed. */
bool	offers_sync(struct notifier *notify);
void	offers_store(struct notifier *notify, const struct peers_node *node,
	    json_t *offer);
void	offers_store_directory(struct notifier *notify, json_t *directory);
/* Return the node's offer for one receiver, or NULL. */
json_t	*offers_find(const struct notifier *notify, const char *node,
	    const char *receiver);
/* Return true if the node is this one, or is linked and has sent its offer. */
bool	offers_is_reachable(const struct notifier *notify, const char *node);
/* Return true if the node's outlets do not serve the cluster. */
bool	offers_is_plain(const struct notifier *notify, const char *node);

/* outlets.c: match the outlets to the configuration.  Call before any use. */
void	outlets_sync(struct notifier *notify);
struct outlet *outlets_find(struct notifier *notify, const char *name);
void	outlets_free(struct notifier *notify);
/*
 * Start drover-webhook or the outlet's command, with the outlet as the context
 * of "done".  Returns NULL and a problem like that below if that fails.
 */
struct spawn *outlets_run(struct outlet *outlet,
	    const struct fault_notice *notice, spawn_done *done,
	    char problem[SPAWN_SAID_BYTES]);
/*
 * Convert the arguments of spawn_done to a problem that other nodes may read,
 * or to "" for a success.  The error output is logged and kept in the outlet.
 */
const char *outlets_get_problem(struct outlet *outlet, int status,
	    const char *said, char problem[SPAWN_SAID_BYTES]);
void	outlets_handle_order(struct notifier *notify, const char *leader,
	    const json_t *order);

/* leader_loss.c: load a loss that was reported before a restart. */
void	leader_loss_load(struct outlet *outlet);
void	leader_loss_update(struct notifier *notify,
	    const struct notify_nobody *nobody);
/* Report the loss or the return of the leader, if that is due. */
void	leader_loss_poll(struct outlet *outlet);
/* Return true if the outlet has reported a loss, and awaits a release. */
bool	leader_loss_is_open(const struct outlet *outlet);
/* Report the end of the loss, or forget the loss if "silent" is set. */
void	leader_loss_release(struct outlet *outlet, bool silent);

/* reporter.c: advance the search while there is no leader. */
void	reporter_poll(struct notifier *notify);
void	reporter_stop(struct notifier *notify);
/* Return true if this node must report the loss through the outlet. */
bool	reporter_is_chosen(const struct outlet *outlet);
/* Count the receiver's holders, and in *before those that precede this node. */
size_t	reporter_count_holders(const struct outlet *outlet, size_t *before);

/* local_alerts.c: load the notifications that an earlier core left open. */
void	local_alerts_load(struct outlet *outlet);
/* Start the next delivery, if one is due. */
void	local_alerts_poll(struct outlet *outlet);

/* past_faults.c: handle the messages "past" and "recorded". */
void	past_faults_receive(struct notifier *notify, const char *node,
	    const json_t *past);
void	past_faults_confirm(struct notifier *notify, int64_t id);

#endif
