/*
 * A model server, its clients and drover's view of them, in virtual time.  The
 * samples go through core/sample/waiting.c and the judge as in droverd.
 */
#ifndef DROVER_TESTS_VIRTUAL_SERVER_H
#define DROVER_TESTS_VIRTUAL_SERVER_H

#include <stdbool.h>

#include <drover/enums.h>

struct server_profile {
	const char			*name;
	enum drover_backend_kind	 kind;
	unsigned int			 slots;
	bool				 reports_slots;
	bool				 batches;
	bool				 proxy;
	bool				 counts_tokens;
	bool				 counts_prompt;
	/* The engine and the HTTP server share one process. */
	bool				 one_process;
	bool				 always_spins;
	/* It lists a model as loaded while it is still loading. */
	bool				 lists_loading;
	/* drover recognizes its command line. */
	bool				 recognized;
};

enum visibility {
	SAME_HOST,
	CONTAINER,	/* the real server process is found */
	FORWARDER,	/* only the idle forwarder is visible */
	REMOTE,
	VISIBILITIES
};

enum server_state {
	LONG_REASONING,
	LONG_PROMPT,
	TOOL_CALL,
	SLOW_LOAD,
	OTHER_MODEL,
	CLOUD_MODEL,
	GPU_BOUND,
	STOPPED,	/* the first unhealthy state */
	DEADLOCKED,
	SPINNING,
	CRASHED,
	POWERED_OFF,
	SERVER_STATES
};

enum client_kind {
	STREAMING,
	NON_STREAMING,
	GIVES_UP,	/* non-streaming; retries after 4 s */
	BYPASSES,
	NO_CLIENT,
	CLIENT_KINDS
};

struct scenario {
	const struct server_profile	*server;
	enum visibility			 visibility;
	enum server_state		 state;
	enum client_kind		 client;
	bool				 second_replica;
};

struct scenario_result {
	int	reported_s;	/* since the state began; -1: never */
	int	proven_s;	/* same, until the hang is proven */
	int	responses;	/* completed responses to clients */
};

/* Run a scenario for at most that long, or until a hang has been proven. */
struct scenario_result run_scenario(const struct scenario *scenario,
	    int seconds);

#endif
