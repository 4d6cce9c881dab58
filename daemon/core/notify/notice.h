/* Format fault notifications for each kind of receiver.  Does no I/O. */
#ifndef DROVER_CORE_NOTICE_H
#define DROVER_CORE_NOTICE_H

#include <stdint.h>

#include <jansson.h>
#include <uv.h>

#include "config/config.h"
#include "core/faults/spawn.h"

/* The quoted words are stored in the audit log and must not change. */
enum notice_kind {
	NOTICE_TEST,		/* "test" */
	NOTICE_OPEN,		/* "open" */
	NOTICE_PLAN,		/* "plan": a plan awaits approval */
	NOTICE_AGAIN,		/* "again": a reminder */
	NOTICE_OVER,		/* "over" */
	NOTICE_KINDS
};

struct fault_notice {
	enum notice_kind kind;
	const char	*cluster;	/* "" if not in a cluster */
	int64_t		 fault;		/* fault id; 0 if none */
	const char	*class;		/* such as "backend.crash" */
	unsigned int	 severity;	/* enum drover_severity */
	const char	*node;
	const char	*target;	/* such as "n1/ollama" */
	const char	*device;	/* "" if none */
	const char	*text;
	const char	*page;		/* manual page in section 7, or "" */
	int64_t		 since_ms;	/* UNIX time */
	int64_t		 end_ms;	/* 0 while the fault is active */
	int64_t		 plan;		/* plan awaiting approval, or 0 */
	const char	*strategy;	/* strategy of that plan */
	int64_t		 sent_ms;	/* UNIX time of this attempt */
	unsigned int	 former;	/* severity that the receiver has */
	bool		 legacy;	/* see struct notices_told */
	bool		 refresh;	/* periodic repetition; not audited */
	bool		 drill;		/* a drill caused the fault */
};

#define NOTICE_TITLE_BYTES	288

const char *notice_word(enum notice_kind kind);
/* Format the title, such as "critical: backend.crash of n1/ollama". */
void	notice_title(const struct fault_notice *notice,
	    char title[NOTICE_TITLE_BYTES]);
/* Return the notification as a new JSON object, or NULL if out of memory. */
json_t	*notice_object(const struct fault_notice *notice);
/*
 * Return a new object for drover-webhook, or NULL if out of memory.  Its "body"
 * is text or JSON to post, and is absent for a heartbeat.  key is the
 * receiver's key or password, or "".
 */
json_t	*notice_request(const struct fault_notice *notice,
	    const struct config_notify_entry *entry, const char *key);

/*
 * send.c: delivers one notification to one receiver, using the program that its
 * drover.conf entry selects: drover-webhook or a command.
 */

/*
 * Start the delivery; see spawn_run().  If the program cannot be started,
 * returns NULL with the reason in problem.
 */
struct spawn *send_notice(uv_loop_t *loop,
	    const struct config_notify_entry *entry,
	    const struct fault_notice *notice, spawn_done *done, void *context,
	    char problem[SPAWN_SAID_BYTES]);

#endif
