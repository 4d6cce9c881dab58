/*
 * Which nodes are suspect, and which are down.  Does no I/O: what was heard and
 * the time come in, what is to be asked and what is to be told goes out.
 *
 * A node that is silent for too long (arrivals.h) is suspect.  Then up to
 * three other members are asked whether they hear it, since each has a link
 * of its own to it (after SWIM: Das, Gupta and Motivala, DSN 2002).  Down
 * is what none of them hears, and what nobody heard for 4 s more while they
 * did not answer.  Where one hears it, a path is broken and no node.  Where
 * its machine still answers (its kernel, by TCP), its droverd stands
 * still: that may take 30 s.  A good-bye makes it down without questions.
 *
 * With tells_cut_off the reason says so where a node is cut off rather than
 * dead (rules/absence.h): a witness hears it, or it fell silent while its
 * network interfaces were in trouble.  Witnesses are then asked about a node
 * that is down, too: it may be back for them alone.
 *
 * Who is late itself must not judge others (after Lifeguard: Dadgar,
 * Phillips and Currey, DSN-W 2018): by as much as our timer was late all
 * waits are longer, and this fades by half in 5 s.
 *
 * A node that is heard again is up at once, unless it came and went before
 * (RFC 2439, rules/rate_limit.h): then it must be heard for a minute.
 *
 * Every member tells what it heard and can answer others; the one that
 * leads looks.  Times are of one clock that does not go back and stands
 * still with the machine (uv_now()).  Nodes go by the number that
 * suspicion_add() gives; this node is none of them.  Not for threads.
 */
#ifndef DROVER_CLUSTER_SUSPICION_H
#define DROVER_CLUSTER_SUSPICION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#define SUSPICION_WITNESSES_MAX	3
#define SUSPICION_NAME_BYTES	64
/* Of each node, its name included. */
#define SUSPICION_BYTES_MAX	272

/* Why a node is what it is; of a suspicion, the worse the earlier. */
enum suspicion_cause {
	SUSPICION_HEARD,
	SUSPICION_SILENT,
	SUSPICION_STANDSTILL,	/* its machine answers, its droverd does not */
	SUSPICION_PATH,		/* only this node does not hear it */
	SUSPICION_STOPPED	/* it said good-bye */
};

enum suspicion_sign {
	SUSPICION_FLAPS,
	SUSPICION_ERRORS,
	SUSPICION_DROPS,
	SUSPICION_SIGNS
};

/* Of all network interfaces of a node together; zeroed before the first. */
struct suspicion_counters {
	double		count[SUSPICION_SIGNS];
	uint32_t	interfaces;	/* a hash of which were counted */
};

struct suspicion;

/* Zeroed, with the name of this node, before its first use. */
struct suspicions {
	char	 name[SUSPICION_NAME_BYTES];
	/* Others are asked about a node only when it was silent for so long;
	   0: as soon as it is suspect. */
	int64_t	 silence_ms;
	bool	 tells_cut_off;
	/*
	 * Nodes that fell silent within a minute and are still gone.  many:
	 * they are more than a fifth of all nodes, and more than one.  Then
	 * it is as likely a network as so many deaths: the verdicts come
	 * all the same, but nothing should be healed on their account.  It
	 * stays so until enough of them are back or removed.
	 */
	size_t	 vanished;
	bool	 many;
	/* Kept here. */
	struct suspicion	*nodes;
	size_t			 room;
	size_t			 count;		/* in use */
	size_t			 cursor;	/* of suspicion_look() */
	size_t			 recent;	/* fell silent in a minute */
	size_t			 since;		/* or since many_ms */
	int64_t			 many_ms;
	int64_t			 late_ms;	/* our timer was */
	int64_t			 late_at_ms;
	int64_t			 doubt_ms;	/* what is left of it */
};

/* What suspicion_look() finds to do. */
struct suspicion_decision {
	int			 node;
	int			 witness;	/* ask it about node; -1: the
						   state of node is new */
	enum drover_node_state	 state;		/* UP, SUSPECT or DOWN */
	enum suspicion_cause	 cause;
	char			 reason[200];	/* one line for a person */
};

void	suspicions_free(struct suspicions *suspicions);

/* The number of a node of which nothing is known, or -ENOMEM. */
int	suspicion_add(struct suspicions *suspicions, const char *name,
	    int64_t now_ms);
/* Its number is free for another one. */
void	suspicion_remove(struct suspicions *suspicions, int node);
/* Members can be asked about others. */
void	suspicion_member(struct suspicions *suspicions, int node,
	    bool member);
/*
 * Go on from what is told of a node since since_ms: for who begins to lead.
 * A node that was never heard here gets some time to connect.
 */
void	suspicion_assume(struct suspicions *suspicions, int node,
	    enum drover_node_state state, int64_t since_ms, int64_t now_ms);

/* Anything came over the link of a node. */
void	suspicion_heard(struct suspicions *suspicions, int node,
	    int64_t now_ms);
/* The machine of a node answers, whether or not its droverd does: its
   kernel acknowledges what is sent, or accepts a connection. */
void	suspicion_machine_answers(struct suspicions *suspicions, int node,
	    int64_t now_ms);
/* Adds a device of a node, if it is a network interface. */
void	suspicion_count_device(struct suspicion_counters *counters,
	    const struct drover_device_row *row);
/* What a node reported last.  Call it as often as is convenient. */
void	suspicion_counted(struct suspicions *suspicions, int node,
	    const struct suspicion_counters *counters);
/* A link ended; in order: the node said before that it stops. */
void	suspicion_ended(struct suspicions *suspicions, int node,
	    bool in_order, int64_t now_ms);
/* By how much the timer that calls suspicion_look() was late, each time. */
void	suspicion_late(struct suspicions *suspicions, int64_t late_ms,
	    int64_t now_ms);
/* A witness that was asked says when it heard a node; -1: not at all. */
void	suspicion_answered(struct suspicions *suspicions, int node,
	    int witness, int64_t heard_ago_ms);
/* What to answer when another member asks. */
int64_t	suspicion_heard_ago_ms(const struct suspicions *suspicions,
	    int node, int64_t now_ms);

/*
 * Call it every half second until it is false, each time with the same
 * now_ms: one decision at a time.
 */
bool	suspicion_look(struct suspicions *suspicions, int64_t now_ms,
	    struct suspicion_decision *decision);

#endif
