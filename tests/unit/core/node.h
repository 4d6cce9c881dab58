/*
 * A test node with shared state in a temporary directory and its leader tasks.
 * It has its own event loop, which runs only while the test waits.  The log,
 * rules and store are real.
 */
#ifndef DROVER_TESTS_NODE_H
#define DROVER_TESTS_NODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "core/state/leader_tasks.h"
#include "core/state/shared.h"
#include "rules/kind.h"

#define NODE_EVENTS_MAX	64

struct node_event {
	enum event_id	id;
	char		object[48];
	char		text[96];
};

struct node {
	char			 directory[64];
	uint32_t		 snapshot_threshold;	/* 0 for the default */
	uv_loop_t		 loop;
	uv_timer_t		 deadline;
	bool			 late;
	struct shared		 own;
	struct shared		*shared;	/* &own or &core.shared */
	struct leader_tasks		 tasks;
	struct leader_tasks_node	 self;
	int64_t			 now_ms;	/* the tasks' clock */
	struct event_sink	 sink;
	struct node_event	 events[NODE_EVENTS_MAX];
	size_t			 event_count;	/* since node_start() */
	unsigned int		 changed;	/* change callbacks */
	/* The result of the last proposal. */
	struct rules_result	 result;
	bool			 answered;
};

/* Initialize a node with a new temporary directory. */
void	node_make(struct node *node);
void	node_remove(struct node *node);
/* Return the path of a file of the node, in one of four static buffers. */
const char *node_file(const struct node *node, const char *name);
bool	node_has(const struct node *node, const char *name);
/* Write a one-line file, or read a file's first line ("" if missing). */
void	node_write(const struct node *node, const char *name,
	    const char *line);
const char *node_line(const struct node *node, const char *name);
/* Replace the node's directory with a copy of an unused directory. */
void	node_copy(struct node *node, const char *directory);

/* Start the node, and wait for the attempt to open its shared state. */
void	node_start(struct node *node);
void	node_stop(struct node *node);
bool	node_is_ready(struct node *node);
/* Run the loop until done() is true or 30 s have passed.  Returns done(). */
bool	node_await(struct node *node, bool (*done)(struct node *));
/*
 * node_look() runs the tasks once, at now_ms, with in_flight requests.
 * node_settle() runs them repeatedly until they propose nothing more.
 */
void	node_look(struct node *node, double in_flight);
void	node_settle(struct node *node, double in_flight);

bool	node_saw(const struct node *node, enum event_id id);
/* Initialize an entry from the user alice.  Strings are not copied. */
void	node_begin(struct entry *entry, enum entry_kind kind,
	    const char *request);
/* Build the entry that a log needs before it accepts any other. */
void	node_begin_level(struct entry *entry);
/* Propose an entry, wait for the result, and return its reply code. */
int	node_do(struct node *node, struct entry *entry);
int	node_note(struct node *node, const char *text, const char *request);
/* Drain node "n1" for maintenance as alice, without supplying facts. */
int	node_drain(struct node *node, int64_t deadline_ms);
const struct row_node *node_self(struct node *node);

#endif
