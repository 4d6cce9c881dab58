/*
 * Values that accompany the texts of the shared state, so that no code has to
 * parse those texts.  The numbers of the enums are stored in the log.
 */
#ifndef DROVER_TEXT_TYPED_VALUES_H
#define DROVER_TEXT_TYPED_VALUES_H

#include <stdint.h>

enum absence_kind {
	ABSENCE_NONE,		/* nothing is known beyond the node's state */
	ABSENCE_CUT_OFF,	/* there is evidence that it still runs */
	ABSENCE_ASLEEP,		/* a plan has suspended it */
	ABSENCE_STOPPED		/* it announced its shutdown */
};

/* The facts behind the reason for a node's state. */
struct absence {
	enum absence_kind	kind;
	char			wake_address[65];	/* MAC, if asleep */
	/* How long the node had been silent when its state changed. */
	int64_t			silent_ms;
	/* The part of the reason that shows silent_ms; 0 bytes if none does. */
	int64_t			silent_offset;
	int64_t			silent_bytes;
};

enum step_flag {
	STEP_FORCE = 1,		/* model.unload: kill a hung runner */
	STEP_UNHURRIED = 2,	/* model.unload: wait for the routers first */
	/* model.bench: only for comparison; model.pull: only from peers */
	STEP_PEER = 4,
	STEP_KILL = 8,		/* drill.begin: the fault to inject */
	STEP_FREEZE = 16,
	STEP_ROUTER = 32,
	/* A restart: the last model must generate.  This is never stored. */
	STEP_NEEDS_LAST = 64
};

struct step_input {
	char	operand[257];	/* such as a model, directory or version */
	int64_t	flags;		/* enum step_flag */
	/*
	 * The time limit of a drill in s, a rollout's tolerance in %, or the
	 * digest of the settings to restore or of the files to remove.
	 */
	int64_t	number;
};

/* The options of a benchmark or rollout, as one of its plans carries them. */
struct plan_series {
	int64_t	id;		/* the first plan; 0 in that plan itself */
	char	model[96];	/* "" for any */
	char	version[65];	/* "" for a restart without an upgrade */
	int64_t	tolerance;	/* percent */
	char	rest[4097];	/* later backends, separated by spaces */
};

enum delivery_kind {
	DELIVERY_NONE,
	DELIVERY_PENDING,	/* a notification is due, but not delivered */
	DELIVERY_OPEN,
	DELIVERY_PLAN,
	DELIVERY_AGAIN,
	DELIVERY_OVER
};

/* The record of one notification about a fault. */
struct notice_delivery {
	enum delivery_kind	kind;
	char			receiver[65];
	int64_t			plan;	/* awaiting approval, or 0 */
	/* The severity that identifies the alert at the receiver, or -1. */
	int64_t			severity;
};

#endif
