/*
 * This node's membership in its cluster: its links to the other nodes, and the
 * messages exchanged over them.  A node without STATE/cluster/node.pem is a
 * single-node cluster and opens no port.
 *
 *   cluster.c           startup, link events and message dispatch
 *   report.c            reports from this node to the members
 *   forward.c           forwarded requests, their responses and join requests
 *   liveness.c          failure detection: up, suspect or down
 *   rosters.c           the list of members and their addresses
 *   address.c           this node's address, and changes to it
 *   search.c            search for members that have changed their addresses
 *   clones.c            hosts that use the certificate of a running node
 *   leader.c            changes and loss of the leader
 *   members.c           which nodes have the authority of a Raft member
 *   roles.c             assignment of voters and standbys by the leader
 *   steps.c             plan steps that the leader runs itself
 *   view.c              the cluster view
 *   subscription.c      sending the view to nodes without the log
 *   tasks.c             input for the leader's housekeeping tasks
 *   certificate.c       renewal of this node's certificate
 *   authority.c         replacement of the certificate authority
 *   router_key.c        replacement of a key that the router has held
 *   epoch.c             log epochs after a recovery
 *   repair_audit.c      audit records for local repairs
 *   baseline_sync.c     copies of each node's baselines on the members
 *   usage_sync.c        usage counters, and their copies on the members
 *   previous.c          translation for nodes of the previous release
 *
 * Whether a node has the log is fixed when its core starts.  To change that,
 * the core exits cleanly and the parent process starts a new one.
 */
#ifndef DROVER_CORE_CLUSTER_H
#define DROVER_CORE_CLUSTER_H

#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "cluster/links.h"
#include "cluster/suspicion.h"
#include "core/api/api.h"
#include "core/heal/healer.h"
#include "core/publish/peers.h"
#include "raft/membership.h"
#include "rules/cluster_state.h"
#include "tls/identity.h"

struct api;
struct config;
struct faults;
struct leader_tasks;
struct publisher;
struct replicas;
struct sample;
struct step_route;
struct anomalies;
struct raft_uv_transport;

#define CLUSTER_ADDRESS_BYTES	129
#define CLUSTER_REMOVAL_BYTES	128
/* A leader is considered alive if it was heard from within this time. */
#define CLUSTER_LED_MS		5000

/* The core's frame types, starting at LINK_FREE.  Never renumber them. */
enum cluster_message {
	MESSAGE_ROWS = 16,	/* a record; see report.h */
	MESSAGE_ROWS_ANEW,	/* empty; requests all rows again */
	MESSAGE_EVENT,		/* JSON */
	MESSAGE_FINDINGS,	/* see core/faults/findings.h */
	MESSAGE_EFFECT,		/* a line; see effector/message.h */
	MESSAGE_REQUEST,	/* number and request; see api/passed.h */
	MESSAGE_ANSWER,		/* request number and response */
	MESSAGE_ASK,		/* a node name; asks when it was last heard */
	MESSAGE_HEARD,		/* age in ms or -1, and the node name */
	MESSAGE_ROSTER,		/* JSON list of members */
	MESSAGE_ROLE,		/* "log" opens a log, "none" abandons it */
	MESSAGE_VIEW_WANT,	/* "1" subscribes to the view, "0" cancels */
	MESSAGE_VIEW,		/* a record; see report.h */
	MESSAGE_ADDRESS,	/* the sender's current address */
	MESSAGE_ANSWER_PART,	/* request number and a non-final part */
	MESSAGE_USUAL_KEEP,	/* our baselines; see baselines.h */
	MESSAGE_USUAL_WANT,	/* empty; requests our stored baselines */
	MESSAGE_USUAL,		/* the response to MESSAGE_USUAL_WANT */
	MESSAGE_USAGE_WANT,	/* JSON with "after" and "wait" */
	MESSAGE_USAGE,		/* the response; see usage_db_changes() */
	MESSAGE_CLONE,		/* JSON with the hosts "holder" and "clone" */
	MESSAGE_NOTIFY,		/* JSON; see core/notify/notifier.h */
	MESSAGE_AUTHORITY,	/* start of the sender's CA, in UNIX time */
	MESSAGE_REPLACE_KEY,	/* hash of the key to replace */
	MESSAGE_REPAIR,		/* a repair's text, for the audit log */
	MESSAGE_EPOCH		/* empty; adopt the sender's epoch */
};

/* A forwarded request that is awaiting its response. */
struct cluster_request;

#define CLUSTER_RIVALS_MAX	16

/* A process that claims the identity of a linked node; see clones.c. */
struct cluster_rival {
	char		node[65];
	char		host[ADDRESS_BYTES];
	uint64_t	instance;
	uint64_t	claimed_us;	/* the claim that awaits a proof */
	unsigned int	proofs;
};

/* The state of address.c. */
struct cluster_addressing {
	uint64_t	checked_ms;
	/* A new address, and the number of consecutive checks that saw it. */
	char		candidate[CLUSTER_ADDRESS_BYTES];
	unsigned int	sightings;
	char		listening[CLUSTER_ADDRESS_BYTES];
	/* Why the cluster port is not open, or "". */
	char		listen_error[LINKS_DETAIL_BYTES];
};

/* The state of search.c. */
struct cluster_search {
	uint64_t	probed_ms;
	size_t		next;		/* index of a node */
};

/* The state of clones.c. */
struct cluster_clones {
	struct cluster_rival	rivals[CLUSTER_RIVALS_MAX];
	/* The text of node.cloned, and the time at which the finding ends. */
	char			finding[256];
	uint64_t		until_ms;
};

/* The state of certificate.c, authority.c and router_key.c. */
struct cluster_renewal {
	bool		pending;	/* a certificate has been requested */
	int64_t		checked_ms;
	int64_t		jumped_ms;	/* last clock jump, or 0 */
	int64_t		clock_offset_s;	/* wall clock minus uptime */
	int64_t		authority_s;	/* start of the CA's validity */
	bool		is_current;	/* the current CA has signed for us */
	unsigned int	refusals;	/* consecutive */
	uint64_t	rekey_ms;	/* when to create a new CA, or 0 */
	bool		replace_key;	/* the leader has ordered a new key */
	uint64_t	keys_checked_ms;
};

/* The wait in epoch.c until every known member has linked or failed to. */
struct cluster_settling {
	uint64_t	started_ms;	/* first check, or 0 */
	bool		done;
};

/* The epoch of the leader whose steps this node runs; see epoch.c. */
struct cluster_obeyed {
	uint64_t	epoch;
	bool		known;
};

/* The state of forward.c. */
struct cluster_forwarding {
	struct cluster_request	*requests;
	uint64_t		 request_count;
	/* Total size of the responses queued in parts. */
	size_t			 parts_bytes;
};

/* The state of roles.c. */
struct cluster_roles {
	bool		changing;	/* a role change is running */
	bool		compacted;
	char		reason[192];	/* last logged reason for a change */
	bool		vacancy_reported; /* the event seat.free was emitted */
	int64_t		changed_ms;
	struct cluster_silence {
		uint64_t	server;
		int64_t		ms;	/* 0 if it responds */
	}		silences[CONSENSUS_SERVERS_MAX];
};

/* The state of leader.c. */
struct cluster_leadership {
	char	reported[65];	/* name of the last reported leader */
	int64_t	seen_ms;	/* when there last was a leader */
	int64_t	lost_wall_ms;
	bool	lost;		/* the lack of a leader has been reported */
	bool	removed;	/* this node's removal has been reported */
};

/* The state of rosters.c. */
struct cluster_rosters {
	struct discovery	*discovery;	/* NULL if not in use */
	uint64_t		 discovered_ms;
	struct json_t		*current;	/* NULL until known */
	char			*text;		/* the same, encoded */
	bool			 from_log;	/* derived from the local log */
	struct json_t		*saved;		/* the roster on disk */
	/* When to repeat a failed write of the saved roster, or 0. */
	uint64_t		 rewrite_ms;
	/* The wait for a trusted roster has been logged. */
	bool			 wait_logged;
	/* Time since which the roster has been undisputed. */
	uint64_t		 unopposed_ms;
	/* After a join, the roster is trusted until this time. */
	uint64_t		 new_until_ms;
};

/* The state of subscription.c. */
struct cluster_views {
	struct report	sent;		/* what this node sends as a member */
	unsigned int	versions;
	struct reported	member_view;	/* what it receives from a member */
	char		supplier[65];	/* the name of that member */
	/* Time of the last request for the view, or of its last record. */
	int64_t		active_ms;
};

struct cluster {
	/* Set before cluster_start().  These objects outlive the cluster. */
	uv_loop_t			*loop;
	const char			*name;		/* name of this node */
	const struct config		*config;
	struct shared			*shared;
	struct publisher		*publisher;
	struct report			*report;	/* this node's rows */
	const struct sample		*sample;
	struct replicas			*replicas;
	struct leader_tasks		*tasks;
	struct step_route		*route;
	struct faults			*faults;	/* may be NULL */
	struct reconciler		*watch;		/* may be NULL */
	struct anomalies		*unusual;	/* may be NULL */
	struct event_sink		*sink;
	/* Receives the events of applied entries. */
	struct event_sink		*applied_sink;
	struct api			*api;		/* may be NULL */
	/* core.seg has been published. */
	bool				 published;
	/* The local backends are known. */
	bool				 knows;
	/* Stops the core once pending responses are sent, or at ends_ms. */
	void				(*end)(void *context);
	void				*context;
	/* Receives MESSAGE_NOTIFY.  May be NULL. */
	void				(*notify)(void *notifier,
					    const struct peers_node *node,
					    const char *text);
	void				*notifier;

	struct links			*links;	/* NULL if not in a cluster */
	struct raft_uv_transport	*transport;
	struct identity			 identity;
	int64_t				 expires_s;	/* certificate expiry */
	struct hello			 hello;	/* description of this node */
	struct peers			 peers;
	/* During a merge, the watcher of each host without droverd. */
	struct json_t			*watchers;
	struct suspicions		 suspicions;
	uv_timer_t			 timer;
	uint64_t			 due_ms;	/* of the timer */
	char				 leader[65];	/* "" if unknown */
	bool				 restart_pending;
	uint64_t			 ends_ms;	/* restart deadline */

	/* The state that belongs to a single file. */
	struct cluster_addressing	 address;
	struct cluster_search		 search;
	struct cluster_clones		 clones;
	struct cluster_renewal		 renewal;
	struct cluster_settling		 settling;
	struct cluster_obeyed		 obeyed;
	struct cluster_forwarding	 forward;
	struct cluster_roles		 roles;
	struct cluster_leadership	 leadership;
	struct cluster_rosters		 rosters;
	struct cluster_views		 views;
	struct usage_sync		*usage;		/* NULL until started */
	uint64_t			 repair_resend_ms;
};

/*
 * Start the links if the node is in a cluster.  A failure is reported, and the
 * node continues to monitor itself.
 */
void	cluster_start(struct cluster *cluster);
/* Stop the links.  Close the log first, and run the loop once afterwards. */
void	cluster_stop(struct cluster *cluster);
void	cluster_free(struct cluster *cluster);
void	cluster_say_goodbye(struct cluster *cluster);
/* Call send for each linked node. */
void	cluster_broadcast(const struct cluster *cluster,
	    void (*send)(const struct cluster *cluster, const char *node));
/* Return true if this node has the shared state or is about to receive it. */
bool	cluster_has_log(const struct cluster *cluster);

/* Return true if this node has joined a cluster and can link to other nodes. */
static inline bool
cluster_is_joined(const struct cluster *cluster)
{
	return cluster->links != NULL;
}
/* Request a restart of the core for the given reason. */
void	cluster_restart_core(struct cluster *cluster, const char *why);

/*
 * report.c: send this node's report.  Call once per tick, after
 * report_capture().  findings is the result of faults_build_report(), or NULL.
 */
void	cluster_report_changes(struct cluster *cluster, const char *findings);
void	cluster_report_receive_findings(struct cluster *cluster,
	    struct peers_node *node, const void *bytes, size_t length);
/* Send an event to the view's subscribers, and optionally to the members. */
void	cluster_report_event(struct cluster *cluster,
	    const struct drover_event *event, bool members);
void	cluster_report_all_rows(struct cluster *cluster,
	    struct peers_node *node);
void	cluster_report_schema(struct cluster *cluster,
	    const struct peers_node *node, enum cluster_message type);
void	cluster_report_receive_rows(struct cluster *cluster,
	    struct peers_node *node, const void *bytes, size_t length);
void	cluster_report_receive_event(struct cluster *cluster,
	    struct peers_node *node, const void *bytes, size_t length);

/* forward.c: implementations of the callbacks in struct api_provider. */
bool	cluster_forward_is_local(const struct cluster *cluster,
	    enum api_scope scope);
void	cluster_forward_request(struct cluster *cluster, enum api_scope scope,
	    const void *bytes, size_t length, api_passed *done, void *context);
void	cluster_forward_to_node(struct cluster *cluster, const char *node,
	    const void *bytes, size_t length, api_passed *done, void *context);
void	cluster_forward_receive_request(struct cluster *cluster,
	    struct peers_node *node, const void *bytes, size_t length);
void	cluster_forward_receive_response(struct cluster *cluster,
	    struct peers_node *node, bool whole, const void *bytes,
	    size_t length);
/*
 * Fail the requests that have timed out, and those sent to node, whose link
 * has closed.  An empty name matches all nodes, and NULL matches none.
 */
void	cluster_forward_fail_requests(struct cluster *cluster,
	    const char *node);

/* Send a step message to a node, or to the leader if node is NULL. */
void	cluster_forward_step(struct cluster *cluster, const char *node,
	    const void *bytes, size_t length);

/* Functions in liveness.c. */
/*
 * Return the minimum time for which a node must be silent to be declared down.
 * This is the longest time implied by the detection settings that differ from
 * their defaults, or 0 if none do.  The checks that drover.conf(5) describes
 * under detection are heartbeats, which are sent more often.
 */
int64_t	liveness_get_timeout_ms(const struct config *config);
void	liveness_check_nodes(struct cluster *cluster, int64_t late_ms);
void	liveness_handle_query(struct cluster *cluster, struct peers_node *node,
	    const char *name);
void	liveness_handle_response(struct cluster *cluster,
	    struct peers_node *node, const char *text);

/* Functions in rosters.c. */
void	cluster_discover(struct cluster *cluster);
void	cluster_roster_load(struct cluster *cluster);
void	cluster_roster_free(struct cluster *cluster);
void	cluster_roster_send(const struct cluster *cluster, const char *node);
void	cluster_roster_poll(struct cluster *cluster);
void	cluster_hear_roster(struct cluster *cluster,
	    struct peers_node *node, const char *text);
/*
 * Return true if the roster can be trusted.  That is the case if it comes from
 * the log, if most previously known members confirm it, if it has been
 * undisputed for ten minutes, or if this node has just joined.
 */
bool	cluster_roster_is_sure(const struct cluster *cluster);
/*
 * Like cluster_roster_is_sure(), for deciding whether to obey a leader's
 * command.  If the command must wait, that is logged once.
 */
bool	cluster_obeys(struct cluster *cluster);
/* Return true if the roster lists this identity, or if there is no roster. */
bool	cluster_roster_has(const struct cluster *cluster,
	    const struct identity *identity);
/* Return true if the roster lists this identity with the same key. */
bool	cluster_roster_knows(const struct cluster *cluster,
	    const struct identity *identity);

/* address.c: track changes of the address. */
void	external_address_check(struct cluster *cluster);
/* Send the current address, in case the link predates an address change. */
void	external_address_send(const struct cluster *cluster, const char *node);
void	external_address_receive(struct peers_node *node, const char *text);

/* Open the cluster port.  external_address_check() retries after a failure. */
void	cluster_open_port(struct cluster *cluster);

/* search.c: probe other addresses while a member is missing. */
void	search_poll(struct cluster *cluster);

/* clones.c: the screen() and screened() callbacks of struct links_events. */
enum link_screening clones_screen(void *cluster, struct link_claim *claim);
void	clones_handle_refusal(void *cluster, const char *name, uint64_t code);
/* Handle MESSAGE_CLONE, which reports a clone of this node. */
void	clones_receive_report(struct cluster *cluster, const char *text);
/* Raise or clear the finding node.cloned.  Call after faults_sample(). */
void	clones_update_finding(struct cluster *cluster);

/* Functions in members.c. */
/* Return the shared state or a node's row in it, or NULL if there is none. */
const struct cluster_state *cluster_shared(const struct cluster *cluster);
const struct row_node *cluster_node_row(const struct cluster *cluster,
	    const char *name);
/* List the Raft configuration.  Returns 0 if the log is not running. */
size_t	cluster_servers(const struct cluster *cluster,
	    struct consensus_server servers[CONSENSUS_SERVERS_MAX]);
/* Add the proof of membership to the hello, if this node has the CA key. */
void	cluster_members_prove(struct cluster *cluster);
/* Verify the proof of membership of a node that has just linked. */
void	cluster_members_meet(struct cluster *cluster, struct peers_node *node);
/* Verify all proofs again after the certificate authority has changed. */
void	cluster_members_doubt(struct cluster *cluster);
/* Return true if the node is a Raft member, as far as this node knows. */
bool	cluster_is_member(const struct cluster *cluster,
	    const struct peers_node *node);
/* Return true if the node may send this frame type; others are dropped. */
bool	cluster_may_say(const struct cluster *cluster,
	    const struct peers_node *node, enum cluster_message type);
/*
 * The struct api_provider callback.  Returns true if the node is a Raft member
 * or will become one automatically.
 */
bool	cluster_trusts(struct cluster *cluster, const char *node);

/* leader.c: check for a change of leader.  Call after cluster_roster_poll(). */
void	cluster_leader_poll(struct cluster *cluster);
/*
 * Store the UNIX time since which there has been no leader, and the reason.
 * *since_ms is 0 if there is a leader, or if this node has been removed from
 * the cluster.
 */
void	cluster_leaderless(const struct cluster *cluster, int64_t *since_ms,
	    char text[257]);
/*
 * Return true if most responding members say that this node was removed, or if
 * it is a clone, and store a message with the remedy in line.
 */
bool	cluster_is_removed(struct cluster *cluster,
	    char line[CLUSTER_REMOVAL_BYTES]);

/* roles.c: describe the quorum for the guards of plans.  Leader only. */
void	roles_get_quorum(const struct cluster *cluster, const char *node,
	    struct healer_quorum *quorum);
void	roles_assign(struct cluster *cluster);
/* Note another member's event, to avoid repeating advice that it has given. */
void	roles_note_event(struct cluster *cluster,
	    const struct drover_event *event);
/* Order a node to abandon its log and its state. */
void	roles_dismiss_node(struct cluster *cluster, const char *node);
void	roles_handle_command(struct cluster *cluster,
	    const struct peers_node *node, const char *word);
/* Abandon the log and restart.  Returns false if that cannot be recorded. */
bool	roles_abandon_log(struct cluster *cluster);

/* steps.c: run a plan step on behalf of the healer.  Leader only. */
int	cluster_carry_out(struct cluster *cluster, const struct row_step *step,
	    char text[257]);

/* Functions in baseline_sync.c. */
/* Request this node's stored baselines from a node that has just linked. */
void	baseline_sync_request(const struct cluster *cluster,
	    const struct peers_node *node);
void	baseline_sync_send(struct cluster *cluster);
void	baseline_sync_receive(struct cluster *cluster,
	    const struct peers_node *node, enum cluster_message type,
	    const void *bytes, size_t length);

/* Functions in usage_sync.c.  Run the loop between stopping and freeing. */
void	usage_sync_start(struct cluster *cluster, const char *state_directory,
	    const char *runtime_directory);
void	usage_sync_stop(struct usage_sync *sync);
void	usage_sync_free(struct usage_sync *sync);
/* Start copying the counters of a node that has just linked. */
void	usage_sync_meet(struct usage_sync *sync, const char *node);
void	usage_sync_receive(struct usage_sync *sync,
	    const struct peers_node *node, enum cluster_message type,
	    const void *bytes, size_t length);
/* Fill in the totals of keys that have a budget.  Call at each tick. */
void	usage_sync_fill_keys(struct usage_sync *sync, struct table_image *keys);
/* Say why a node's counters are incomplete here, or return NULL. */
const char *usage_sync_gap(const struct usage_sync *sync, const char *name);

/* tasks.c: run the leader's tasks.  Call once per tick. */
void	cluster_tasks(struct cluster *cluster);

/* Functions in certificate.c. */
void	cluster_certificate_poll(struct cluster *cluster);
/* Start using the certificate that is installed on disk. */
void	cluster_certificate_use(struct cluster *cluster);

/* Functions in authority.c. */
/*
 * Sign this node's own certificate with the authority's key.  The first node
 * does this when the cluster is created, or at its next start if it was
 * interrupted.  Returns 0, or a negative errno with a one-line message in
 * detail; -ENOENT means that this node is not in a cluster.
 */
int	cluster_certify_self(struct shared *shared,
	    char detail[TLS_DETAIL_BYTES]);
/* Do the same for a new key, and leave the current key to the router. */
int	cluster_certify_successor(struct shared *shared,
	    char detail[TLS_DETAIL_BYTES]);
void	cluster_authority_load(struct cluster *cluster);
/* Announce the start time of this node's CA to a linked node. */
void	cluster_authority_send(const struct cluster *cluster, const char *node);
/* Handle MESSAGE_AUTHORITY. */
void	cluster_authority_receive(struct peers_node *node, const char *text);
/*
 * Return a node that can sign with this node's authority, or NULL if none is
 * known.  The choice changes after each refusal.
 */
const struct peers_node *cluster_authority_holder(
	    const struct cluster *cluster);
/* Return a node with a newer authority than this node's, or NULL. */
const struct peers_node *cluster_authority_later(const struct cluster *cluster);
/* Replace the CA.  This is the struct api_provider callback. */
enum reply cluster_authority_renew(struct cluster *cluster,
	    enum api_rekey how, char text[API_OPEN_BYTES]);
/*
 * On the leader, create an authority that the log requests but that does not
 * exist yet, and revoke the invitations of the previous one.
 */
void	cluster_authority_poll(struct cluster *cluster);

/* Functions in router_key.c. */
/* Close links with a replaced key.  The leader also orders the replacements. */
void	cluster_router_key_poll(struct cluster *cluster);
/* Handle MESSAGE_REPLACE_KEY. */
void	cluster_router_key_receive(struct cluster *cluster,
	    const struct peers_node *node, const char *key);
/* Return true if a core has a pinned key or its successor, or has no pin. */
bool	cluster_key_is_accepted(const struct cluster_state *state,
	    const struct identity *identity);
/*
 * Return a new array with the names of the nodes whose routers hold the core's
 * key.  A node without the log knows this only about itself.
 */
struct json_t *cluster_list_shared_keys(const struct cluster *cluster);

/* Functions in epoch.c. */
void	cluster_epoch_load(struct cluster *cluster);
/* Adopt the epoch of the log's sender.  Returns false if saving it fails. */
bool	cluster_epoch_follow(struct cluster *cluster,
	    const struct peers_node *node);
/* Tell the nodes of an earlier epoch whether to keep or abandon their log. */
void	cluster_epoch_poll(struct cluster *cluster);
/*
 * If the leader has another epoch than the previous one, make the effector
 * forget the tokens that the leader's log has not reached.  Call before passing
 * on the leader's steps.
 */
void	cluster_epoch_check_leader(struct cluster *cluster);
/* Handle MESSAGE_EPOCH. */
void	cluster_epoch_receive(struct cluster *cluster,
	    const struct peers_node *node);
/*
 * Handle or drop a MESSAGE_ROLE from another epoch.  Returns false if the
 * caller should pass it to roles_handle_command().
 */
bool	cluster_epoch_screen_command(struct cluster *cluster,
	    struct peers_node *node, const char *word);
/* Return true if the node's log has a later epoch, so it will refuse ours. */
bool	cluster_epoch_is_later(const struct cluster *cluster, const char *name);
/* Return true if the node is in the epoch for which we gave up our log. */
bool	cluster_epoch_is_awaited(const struct cluster *cluster,
	    const struct peers_node *node);
/* Return true once every known member has linked or failed to respond. */
bool	cluster_is_settled(struct cluster *cluster);
/*
 * Return true if the node's log has the same history as this node's.  Within
 * one epoch, this is false until all members have had time to respond.
 */
bool	cluster_epoch_shares(struct cluster *cluster, const char *name);

/* repair_audit.c: send any repair to the leader.  Call periodically. */
void	repair_audit_send(struct cluster *cluster);
/* Handle MESSAGE_REPAIR. */
void	repair_audit_receive(struct cluster *cluster,
	    const struct peers_node *node, const char *repair);

/* Functions in subscription.c, except for cluster_merge() in view.c. */
void	cluster_view_poll(struct cluster *cluster);
void	cluster_view_meet(struct cluster *cluster, const char *name);
void	cluster_hear_view_want(struct cluster *cluster,
	    struct peers_node *node, const char *word);
void	cluster_hear_view(struct cluster *cluster, struct peers_node *node,
	    const void *bytes, size_t length);
/* Return the age of the view from a member, or -1 if no member supplies one. */
int64_t	cluster_view_age_ms(const struct cluster *cluster);
/* Merge the rows of all nodes.  Without a log, copy the shared tables too. */
int	cluster_merge(struct cluster *cluster);
/* Send a new version of core.seg to the subscribers. */
void	cluster_view_send(struct cluster *cluster);

/* forward.c: handle a join request from the holder of an invitation. */
void	cluster_hear_joining(void *cluster, uint64_t joiner,
	    const char *address, const char *json);

/*
 * address.c: get the "HOST:PORT" at which other nodes reach this one, or "" if
 * it makes only outgoing connections.
 */
void	cluster_address(struct cluster *cluster, char *address, size_t size);
/* Get the address to listen on, or "" if this node does not listen. */
void	cluster_listen(const struct cluster *cluster, char *address,
	    size_t size);

/*
 * leader.c: the fault quorum.lost.  Without a quorum nothing can be
 * committed, so each node derives this fault from its own connections and never
 * stores it.
 */

/*
 * A fault's ID is the index of its log entry.  The first entry is never a
 * fault, so this ID is free.
 */
#define QUORUM_FAULT_ID	1

/* Fill in the fault and return true if this node has lost the quorum. */
bool	quorum_fault_get(const struct cluster *cluster,
	    struct row_fault *fault);
/* The same, if the caller knows since which UNIX time there is no leader. */
bool	quorum_fault_build(const struct cluster *cluster, int64_t since_ms,
	    struct row_fault *fault);
/* Say which voters are missing, or store "" if that is not known. */
void	quorum_describe_missing(const struct cluster *cluster, char text[128]);

#endif
