/*
 * The failure detector, which decides whether nodes are up, suspect or down.
 * It does no I/O: the caller supplies observations and the time, and receives
 * queries to send and state changes to report.
 *
 * A node that is silent for too long (see phi_accrual.h) becomes suspect.  Up
 * to three other members, the witnesses, are then asked whether they hear it
 * on their own links (as in SWIM: Das, Gupta and Motivala, DSN 2002).  The
 * node is down if none of them does, or if they have not responded after 4 s.
 * If a witness hears it, only the network path is broken.  If its kernel still
 * responds over TCP, its droverd has stalled and is given 30 s.  A node that
 * announced its shutdown is marked down without asking witnesses.
 *
 * The reason for a state distinguishes a node that is cut off
 * from one that is dead (see rules/absence.h).  A node is cut off if a witness
 * hears it, or if its network interfaces had problems when it fell silent.
 * Witnesses are also asked about nodes that are down, which may be
 * reachable again only for them.
 *
 * A node that is itself running late must not suspect others (as in Lifeguard:
 * Dadgar, Phillips and Currey, DSN-W 2018).  Timeouts are extended by the
 * lateness of our own timer, which decays with a half-life of 5 s.
 *
 * A node that is heard again is up immediately, unless it is flapping (RFC
 * 2439, rules/plan_rate.h).  In that case it must be heard for a minute
 * first.
 *
 * Every member records what it hears and can act as a witness, but only the
 * leader makes decisions.  Times come from a monotonic clock that stops during
 * suspend (uv_now()).  Nodes are identified by the number that suspicion_add()
 * returns, and the local node is not among them.  This is not thread-safe.
 */
#ifndef DROVER_CLUSTER_SUSPICION_H
#define DROVER_CLUSTER_SUSPICION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "text/stored/typed_values.h"

#define SUSPICION_WITNESSES_MAX	3
#define SUSPICION_NAME_BYTES	65
/* Upper bound on the memory per node, including its name. */
#define SUSPICION_BYTES_MAX	272

/* The cause of a node's state.  Causes of suspicion are ordered worst first. */
enum suspicion_cause {
	SUSPICION_HEARD,
	SUSPICION_SILENT,
	/* The node's kernel responds, but droverd does not. */
	SUSPICION_STANDSTILL,
	SUSPICION_PATH,		/* only the path from this node is broken */
	SUSPICION_STOPPED	/* the node announced its shutdown */
};

enum suspicion_sign {
	SUSPICION_FLAPS,
	SUSPICION_ERRORS,
	SUSPICION_DROPS,
	SUSPICION_SIGNS
};

/* Totals over a node's network interfaces.  Zero this before adding any. */
struct suspicion_counters {
	double		count[SUSPICION_SIGNS];
	uint32_t	interfaces;	/* hash of the interfaces counted */
};

struct suspicion;

/* Zero this and set the local node's name before first use. */
struct suspicions {
	char	 name[SUSPICION_NAME_BYTES];
	/*
	 * Ask witnesses only after a node has been silent for this long.  With
	 * 0, they are asked as soon as it is suspect.
	 */
	int64_t	 silence_ms;
	/*
	 * "vanished" counts the nodes that fell silent within one minute and
	 * are still gone.  "many" is set if that is more than one node and more
	 * than a fifth of all nodes.  A network failure is then just as likely,
	 * so the nodes are still marked down but should not trigger healing.
	 * The flag stays set until enough of them have returned or been
	 * removed.
	 */
	size_t	 vanished;
	bool	 many;
	/* Internal state. */
	struct suspicion	*nodes;
	size_t			 capacity;
	size_t			 count;		/* slots in use */
	size_t			 cursor;	/* for suspicion_poll() */
	size_t			 recent; /* nodes vanished in the last minute */
	size_t			 since; /* nodes that vanished since many_ms */
	int64_t			 many_ms;
	int64_t			 late_ms;	/* how late our own timer ran */
	int64_t			 late_at_ms;
	int64_t			 doubt_ms;	/* late_ms after decay */
};

/* An action that suspicion_poll() requests. */
struct suspicion_decision {
	int			 node;
	/* The member to ask about the node, or -1 if this is a state change. */
	int			 witness;
	enum drover_node_state	 state;		/* UP, SUSPECT or DOWN */
	enum suspicion_cause	 cause;
	char			 reason[200];	/* human-readable line */
	struct absence		 absence;
};

void	suspicions_free(struct suspicions *suspicions);

/* Add a node in the unknown state.  Returns its number, or -ENOMEM. */
int	suspicion_add(struct suspicions *suspicions, const char *name,
	    int64_t now_ms);
/* Remove a node.  Its number may be reused. */
void	suspicion_remove(struct suspicions *suspicions, int node);
/* Set whether a node is a Raft member, and can therefore be a witness. */
void	suspicion_member(struct suspicions *suspicions, int node, bool member);
/*
 * Adopt a node's recorded state, which began at since_ms.  A new leader calls
 * this.  A node that we have never heard is given some time to connect.
 */
void	suspicion_assume(struct suspicions *suspicions, int node,
	    enum drover_node_state state, int64_t since_ms, int64_t now_ms);

/* Record that data arrived on a node's link. */
void	suspicion_heard(struct suspicions *suspicions, int node,
	    int64_t now_ms);
/*
 * Record that a node's kernel acknowledged data or accepted a connection,
 * regardless of whether its droverd responds.
 */
void	suspicion_machine_answers(struct suspicions *suspicions, int node,
	    int64_t now_ms);
/* Add a device's counters to the totals, if it is a network interface. */
void	suspicion_count_device(struct suspicion_counters *counters,
	    const struct drover_device_row *row);
/* Record a node's latest interface counters. May be called at any interval. */
void	suspicion_counted(struct suspicions *suspicions, int node,
	    const struct suspicion_counters *counters);
/*
 * Record that a link closed. "in_order" means the node announced its shutdown.
 */
void	suspicion_ended(struct suspicions *suspicions, int node,
	    bool in_order, int64_t now_ms);
/* Record the lateness of the timer, before each round of suspicion_poll(). */
void	suspicion_late(struct suspicions *suspicions, int64_t late_ms,
	    int64_t now_ms);
/* Record how long ago a witness heard a node, or -1 if it never did. */
void	suspicion_answered(struct suspicions *suspicions, int node,
	    int witness, int64_t heard_ago_ms);
/* Return how long ago we heard a node, or -1, for responding as a witness. */
int64_t	suspicion_heard_ago_ms(const struct suspicions *suspicions,
	    int node, int64_t now_ms);

/*
 * Get the next decision.  Every half second, call this repeatedly with the
 * same now_ms until it returns false.
 */
bool	suspicion_poll(struct suspicions *suspicions, int64_t now_ms,
	    struct suspicion_decision *decision);

#endif
