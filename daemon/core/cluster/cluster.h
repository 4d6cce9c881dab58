/*
 * This node in its cluster: its links with the others, what it tells them
 * and what they tell it.  A node without STATE/cluster/node.pem is a
 * cluster of its own, and opens no port.
 *
 *	cluster.c		begin, links that come and go, messages
 *	tell.c		what this node says of itself, to members
 *	pass.c		requests that another node answers
 *	parts.c		long answers to them
 *	verdicts.c	who is up, suspect, down
 *	rosters.c	who the members are, and where
 *	address.c	where this node is reached
 *	outer.c		where it is seen from outside, and that it moved
 *	leader.c	who leads, and that nobody does
 *	members.c	who has a say, and in what
 *	seats.c		the leader seats voters and standbys
 *	steps.c		steps of plans that it carries out itself
 *	view.c		the whole cluster, for nodes without a log
 *	join.c		who joins, and where
 *	tasks.c	the leader handles all nodes
 *	certificate.c	what proves who this node is
 *	authority.c	another authority, while the cluster goes on
 *	epoch.c		of which history the log is
 *	mended.c	what was repaired here gets into the audit
 *	usual.c		members keep what each node has learned
 *
 * What a node is in its cluster is settled when its core starts: where that
 * changes, the core ends in order and the parent starts another.
 */
#ifndef DROVER_CORE_CLUSTER_H
#define DROVER_CORE_CLUSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <net/if.h>
#include <uv.h>

#include "api/api.h"
#include "cluster/links.h"
#include "cluster/membership.h"
#include "cluster/suspicion.h"
#include "core/heal/healer.h"
#include "core/publish/known.h"
#include "tls/identity.h"

struct api;
struct config;
struct faults;
struct leader_tasks;
struct publisher;
struct replicas;
struct sample;
struct step_route;
struct unusual;
struct raft_uv_transport;

#define CLUSTER_ADDRESS_BYTES	129
#define CLUSTER_REMOVAL_BYTES	128
/* A leader that was heard within that time leads. */
#define CLUSTER_LED_MS		5000
/* Why a link ends that says good-bye. */
#define CLUSTER_GOODBYE		"droverd stops"
/* What is said to a node that is in the cluster no more. */
#define CLUSTER_REMOVED		"was removed from the cluster"

/* Frames of the core on a link, from LINK_FREE on; never renumber one. */
enum cluster_message {
	MESSAGE_ROWS = 16,	/* a record of report.h */
	MESSAGE_ROWS_ANEW,	/* "": say all of them again */
	MESSAGE_EVENT,		/* JSON */
	MESSAGE_FINDINGS,	/* core/heal/findings.h */
	MESSAGE_EFFECT,		/* a line of effector/message.h */
	MESSAGE_REQUEST,	/* a number, and a request of api/passed.h */
	MESSAGE_ANSWER,		/* its number, and the answer */
	MESSAGE_ASK,		/* the name of a node: do you hear it? */
	MESSAGE_HEARD,		/* ms ago, or -1, and the name */
	MESSAGE_ROSTER,		/* JSON: the members */
	MESSAGE_SEAT,		/* "log": open one; "none": give it up */
	MESSAGE_VIEW_WANT,	/* "1": tell me the whole cluster; "0" */
	MESSAGE_VIEW,		/* a record of report.h */
	MESSAGE_ADDRESS,	/* where the node is reached now */
	MESSAGE_ANSWER_PART,	/* a number, and what comes before the rest */
	MESSAGE_USUAL_KEEP,	/* detect/baselines.h: of who sends it */
	MESSAGE_USUAL_WANT,	/* "": give back what you keep for me */
	MESSAGE_USUAL		/* that */
};

/* A request that was passed on and has no answer yet. */
struct cluster_request;

struct cluster {
	/* What it works with, set before cluster_start(); it outlives this. */
	uv_loop_t			*loop;
	const char			*name;		/* of this node */
	const struct config		*config;
	struct shared			*shared;
	struct publisher		*publisher;
	struct report			*report;	/* of its rows */
	const struct sample		*sample;
	struct replicas			*replicas;
	struct leader_tasks		*tasks;
	struct step_route		*route;
	struct faults			*faults;	/* NULL: no memory */
	struct watch			*watch;		/* NULL: likewise */
	struct unusual			*unusual;	/* NULL: none */
	struct event_sink		*sink;
	struct event_sink		*applied_sink;	/* of entries */
	struct api			*api;		/* NULL: not served */
	bool				 shown;	/* core.seg, once at least */
	bool				 knows;	/* what the backends have */
	/* Ends the core, once who asked is answered, or at ends_ms. */
	void				(*end)(void *context);
	void				*context;

	struct links			*links;	/* NULL: it is alone */
	struct raft_uv_transport	*transport;
	struct identity			 identity;
	int64_t				 expires_s;	/* its certificate */
	struct about			 about;	/* this node */
	struct known			 known;
	struct suspicions		 suspicions;
	uv_timer_t			 timer;
	uint64_t			 due_ms;	/* of the timer */
	char				 leader[65];	/* "": none known */
	bool				 anew;	/* the core ends for that, */
	uint64_t			 ends_ms;	/* at the latest then */

	/* outer.c */
	uint64_t			 moved_ms;	/* last look */
	unsigned int			 moved;		/* looks that found */
	char				 moving[CLUSTER_ADDRESS_BYTES];
	char				 listening[CLUSTER_ADDRESS_BYTES];

	/* certificate.c */
	bool				 certifying;	/* one is asked for */
	int64_t				 certified_ms;	/* last look */
	int64_t				 jumped_ms;	/* the clock, last; 0 */
	int64_t				 clock_offset_s; /* to the time since
							    the boot */
	int64_t				 authority_s;	/* good from then on */
	bool				 signed_anew;	/* by that one */
	unsigned int			 refusals;	/* in a row */
	uint64_t			 owed_ms;	/* makes another; 0 */

	/* epoch.c */
	uint64_t			 begun_ms; /* first look; 0 */
	bool				 settled; /* the members were heard */

	struct cluster_request		*requests;
	uint64_t			 request_count;
	size_t				 parts_bytes;	/* parts.c */

	/* mended.c */
	uint64_t			 mended_ms; /* told again then */

	/* seats.c */
	bool				 seating; /* one is under way */
	bool				 compacted;
	char				 seating_why[192]; /* told last */
	bool				 lacks_names;	/* that was told */
	int64_t				 seated_ms;
	struct cluster_silence {
		uint64_t	server;
		int64_t		ms;	/* 0: it answers */
	}				 silences[CONSENSUS_SERVERS_MAX];

	/* leader.c */
	char				 led[65];	/* who was told last */
	int64_t				 led_ms;	/* somebody did */
	int64_t				 leaderless_wall_ms;
	bool				 leaderless;	/* and that was told */
	bool				 removed;	/* that was told */

	/* rosters.c */
	struct discovery		*discovery;	/* NULL: none */
	bool				 waits;		/* that was told */
	uint64_t			 discovered_ms;
	char				*told;		/* roster as a text */
	bool				 tells;		/* the log has it */
	struct json_t			*roster;	/* NULL: none yet */
	struct json_t			*kept;		/* on the disk */
	uint64_t			 unopposed_ms;	/* since then */
	uint64_t			 new_until_ms;	/* it has just joined */

	/* view.c */
	struct report			 view;	/* what is told, on a member */
	unsigned int			 views;	/* versions that there were */
	struct reported			 whole;	/* what was told, elsewhere */
	char				 viewing[65];	/* who tells it */
	int64_t				 viewed_ms;	/* asked for it */
};

/*
 * Begins the links, where the node is in a cluster.  0 also when that fails:
 * it is told, and the node shows what it sees.
 */
void	cluster_start(struct cluster *cluster);
/* The log is closed by then; the loop has to run once more. */
void	cluster_stop(struct cluster *cluster);
void	cluster_free(struct cluster *cluster);
void	cluster_say_goodbye(struct cluster *cluster);
/* Does this node have the shared state, or is to have it? */
bool	cluster_has_log(const struct cluster *cluster);

/* Is it in a cluster with others, or may be? */
static inline bool
cluster_is_joined(const struct cluster *cluster)
{
	return cluster->links != NULL;
}
/* The core is to end and start again, for this reason. */
void	cluster_begin_anew(struct cluster *cluster, const char *why);

/*
 * tell.c: once a tick, after report_take(); findings of
 * faults_report(), or NULL.
 */
void	cluster_tell(struct cluster *cluster, const char *findings);
void	cluster_hear_findings(struct cluster *cluster,
	    struct known_node *node, const void *bytes, size_t length);
/* To those that view the whole cluster here, and to members too. */
void	cluster_tell_event(struct cluster *cluster,
	    const struct drover_event *event, bool members);
void	cluster_tell_all(struct cluster *cluster, struct known_node *node);
void	cluster_tell_schema(struct cluster *cluster,
	    const struct known_node *node, enum cluster_message type);
/* Takes that back, before the link ends. */
void	cluster_tell_farewell(struct cluster *cluster,
	    const struct known_node *node);
void	cluster_hear_rows(struct cluster *cluster, struct known_node *node,
	    const void *bytes, size_t length);
void	cluster_hear_event(struct cluster *cluster, struct known_node *node,
	    const void *bytes, size_t length);

/* pass.c: as struct api_provider has them. */
bool	cluster_answers(const struct cluster *cluster, enum api_scope scope);
void	cluster_pass(struct cluster *cluster, enum api_scope scope,
	    const void *bytes, size_t length, api_passed *done, void *context);
void	cluster_pass_to(struct cluster *cluster, const char *node,
	    const void *bytes, size_t length, api_passed *done, void *context);
void	cluster_hear_request(struct cluster *cluster,
	    struct known_node *node, const void *bytes, size_t length);
void	cluster_hear_answer(struct cluster *cluster,
	    struct known_node *node, bool whole, const void *bytes,
	    size_t length);
/* The number, as any machine reads it, in front of the bytes. */
int	cluster_send_numbered(struct cluster *cluster, const char *node,
	    enum cluster_message type, uint64_t number, const void *bytes,
	    size_t length);
/*
 * Those whose time is over, and those to that node, with which the link
 * ended; "": to all; NULL: to none.
 */
void	cluster_give_up_requests(struct cluster *cluster, const char *node);

/* parts.c: an answer of any length, which is copied. */
void	cluster_send_parts(struct cluster *cluster, const char *node,
	    uint64_t number, const void *bytes, size_t length);

/* A step on its way to a node, NULL: to who leads. */
void	cluster_pass_step(struct cluster *cluster, const char *node,
	    const void *bytes, size_t length);

/* verdicts.c */
/*
 * How long a node is silent at least before it is down, the longest that
 * somebody has set; 0: nobody has.  Heartbeats are the checks that detection
 * of drover.conf(5) speaks of, and come more often.
 */
int64_t	cluster_silence_ms(const struct config *config);
void	cluster_look(struct cluster *cluster, int64_t late_ms);
void	cluster_hear_ask(struct cluster *cluster, struct known_node *node,
	    const char *name);
void	cluster_hear_heard(struct cluster *cluster, struct known_node *node,
	    const char *text);

/* rosters.c */
void	cluster_discover(struct cluster *cluster);
void	cluster_roster_load(struct cluster *cluster);
void	cluster_roster_free(struct cluster *cluster);
void	cluster_roster_tell(struct cluster *cluster, const char *node);
void	cluster_roster_look(struct cluster *cluster);
void	cluster_hear_roster(struct cluster *cluster,
	    struct known_node *node, const char *text);
/*
 * Does the log say who the members are, or most of those that this node knew
 * before, or one for ten minutes without another that says otherwise?
 */
bool	cluster_roster_is_sure(const struct cluster *cluster);
/* The same, where the leader wants something; says once that it waits. */
bool	cluster_obeys(struct cluster *cluster);
/* Is it a member, as far as this node was told? */
bool	cluster_roster_has(const struct cluster *cluster,
	    const struct identity *identity);
/* And by that very key? */
bool	cluster_roster_knows(const struct cluster *cluster,
	    const struct identity *identity);

/* outer.c */
void	cluster_outer_look(struct cluster *cluster);
/* Again, to one whose link began before it moved. */
void	cluster_address_tell(const struct cluster *cluster,
	    const char *node);
void	cluster_hear_address(struct known_node *node, const char *text);

/* members.c */
/* Says in the hello that this node is a member, once it can prove it. */
void	cluster_members_prove(struct cluster *cluster);
/* Does that node say it, and prove it?  There is a link with it. */
void	cluster_members_meet(struct cluster *cluster,
	    struct known_node *node);
/* The same of all again: another authority tells who can prove it. */
void	cluster_members_doubt(struct cluster *cluster);
/* Does it take part in the log, as far as this node can know? */
bool	cluster_is_member(const struct cluster *cluster,
	    const struct known_node *node);
/* Has it a say in that?  Frames of others are dropped. */
bool	cluster_may_say(const struct cluster *cluster,
	    const struct known_node *node, enum cluster_message type);
/* As struct api_provider has it: is the node a member, or becomes one by
   itself? */
bool	cluster_trusts(struct cluster *cluster, const char *node);

/* leader.c: after cluster_roster_look(). */
void	cluster_leader_look(struct cluster *cluster);
/* Count the voters, and those that are connected; 0 if they are not known. */
void	cluster_count_voters(const struct cluster *cluster, int *reachable,
	    int *voters);
/* Since when nobody leads, UNIX time, and text why; 0: somebody does, or
   another node that is heard is to tell of it. */
void	cluster_leaderless(const struct cluster *cluster, int64_t *since_ms,
	    char text[257]);
/*
 * Was this node removed?  So most members say that answer it; line gets that,
 * and what to do.
 */
bool	cluster_is_removed(struct cluster *cluster,
	    char line[CLUSTER_REMOVAL_BYTES]);

/* seats.c: on the leader; for the guards of plans there. */
void	cluster_quorum(const struct cluster *cluster, const char *node,
	    struct healer_quorum *quorum);
void	cluster_seats_look(struct cluster *cluster);
/* An event of another member: what it told as the leader is not told again. */
void	cluster_seats_hear(struct cluster *cluster,
	    const struct drover_event *event);
/* It is to give up its log and its state. */
void	cluster_dismiss(struct cluster *cluster, const char *node);
void	cluster_hear_seat(struct cluster *cluster,
	    const struct known_node *node, const char *word);
/* The same of this node's own accord.  False: that cannot be written down. */
bool	cluster_leave_seat(struct cluster *cluster);

/* steps.c: on the leader; as the healer has it. */
int	cluster_carry_out(struct cluster *cluster, const struct row_step *step,
	    char text[257]);

/* usual.c */
/* Of one that has just been linked. */
void	cluster_usual_ask(const struct cluster *cluster,
	    const struct known_node *node);
void	cluster_usual_look(struct cluster *cluster);
void	cluster_hear_usual(struct cluster *cluster,
	    const struct known_node *node, enum cluster_message type,
	    const void *bytes, size_t length);

/* tasks.c: once a tick, on the leader. */
void	cluster_tasks(struct cluster *cluster);

/* certificate.c */
void	cluster_certificate_look(struct cluster *cluster);
/* The one that is installed now. */
void	cluster_certificate_use(struct cluster *cluster);

/* authority.c */
/*
 * A member that has the key of the authority signs its own certificate: the
 * first node when the cluster begins, or at its next start if it did not
 * come to that.  0, or a negative errno with one line in detail; -ENOENT:
 * this node is in no cluster.
 */
int	cluster_certify_self(struct shared *shared,
	    char detail[TLS_DETAIL_BYTES]);
void	cluster_authority_load(struct cluster *cluster);
/* Since when that of this node is good, to one that is linked, or to all. */
void	cluster_authority_tell(const struct cluster *cluster,
	    const char *node);
void	cluster_authority_tell_all(const struct cluster *cluster);
/* A word of MESSAGE_SEAT.  True: it was about that. */
bool	cluster_authority_hear(struct known_node *node, const char *word);
/* Who can sign by the one that this node believes, another one after each
   refusal; NULL: not known. */
const struct known_node *cluster_authority_holder(
	    const struct cluster *cluster);
/* Who has a later one than this node; NULL: nobody. */
const struct known_node *cluster_authority_later(
	    const struct cluster *cluster);
/* As the provider of the API has it. */
enum reply cluster_authority_renew(struct cluster *cluster,
	    enum api_rekey how, char text[API_OPEN_BYTES]);
/* On the leader: one that the log asks for, and that there is not; and the end
   of invitations of the one before. */
void	cluster_authority_look(struct cluster *cluster);

/* epoch.c */
void	cluster_epoch_load(struct cluster *cluster);
/* The node gives this one its log.  False: that cannot be written down. */
bool	cluster_epoch_follow(struct cluster *cluster,
	    const struct known_node *node);
/* Tells those of an earlier one what becomes of their log. */
void	cluster_epoch_look(struct cluster *cluster);
/* A word of MESSAGE_SEAT.  True: it is seen to, or not for this node. */
bool	cluster_epoch_hear(struct cluster *cluster,
	    struct known_node *node, const char *word);
/* Adds to what a node is told that was removed, and what it hears then. */
void	cluster_epoch_say(const struct cluster *cluster, char *text,
	    size_t size);
/* Has it a log of a later one?  Then it does not take that of this node. */
bool	cluster_epoch_is_later(const struct cluster *cluster,
	    const char *name);
/* Is it of the epoch for which this node gave up its log? */
bool	cluster_epoch_is_awaited(const struct cluster *cluster,
	    const struct known_node *node);
/* Has each member of before been heard, or does it not answer? */
bool	cluster_is_settled(struct cluster *cluster);
/* Are its log and that of this node one?  Not before all had time to say. */
bool	cluster_epoch_shares(struct cluster *cluster, const char *name);

/* mended.c: once a look. */
void	cluster_mended_look(struct cluster *cluster);
/* A word of MESSAGE_SEAT.  True: it was about that. */
bool	cluster_mended_hear(struct cluster *cluster,
	    const struct known_node *node, const char *word);

/* view.c */
void	cluster_view_look(struct cluster *cluster);
void	cluster_view_meet(struct cluster *cluster, const char *name);
void	cluster_hear_view_want(struct cluster *cluster,
	    struct known_node *node, const char *word);
void	cluster_hear_view(struct cluster *cluster, struct known_node *node,
	    const void *bytes, size_t length);
/* Of what a member shows to a node without a log; -1: none does. */
int64_t	cluster_view_age_ms(const struct cluster *cluster);
/* Names the rows of all nodes, and without a log those that are shared. */
int	cluster_merge(struct cluster *cluster);
/* There is a new version of core.seg. */
void	cluster_view_tell(struct cluster *cluster);

/* join.c: somebody with an invitation wants to be a node. */
void	cluster_hear_joining(void *cluster, uint64_t joiner,
	    const char *address, const char *json);

/* address.c: where others reach this node, "HOST:PORT"; "": it only
   dials. */
void	cluster_address(struct cluster *cluster, char *address, size_t size);
/* Where it listens for them; "": nowhere. */
void	cluster_listen(const struct cluster *cluster, char *address,
	    size_t size);

#endif
