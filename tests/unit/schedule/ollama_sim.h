/*
 * Clients in front of one simulated Ollama, in virtual time.
 *
 * The server follows Ollama's server/sched.go.  A request is prepared, takes a
 * reference to its model, and then waits for a slot.  Requests for a model that
 * is not loaded wait in order, until an evicted model has no references.
 * An eviction that a keep_alive would cancel is counted, but still takes place.
 */
#ifndef DROVER_TESTS_SCHEDULE_OLLAMA_SIM_H
#define DROVER_TESTS_SCHEDULE_OLLAMA_SIM_H

#include <stdbool.h>
#include <stdint.h>

#include "schedule/schedule.h"

#define SIM_GROUPS	4
#define SIM_MODELS	3
#define SIM_MS		240000

/* Equal clients, each of which waits for a response before its next request. */
struct sim_group {
	unsigned int	 clients;
	const char	*user_agent;	/* NULL for a new one in each request */
	unsigned int	 caller, model;
	uint32_t	 prompt_tokens;
	int64_t		 slot_ms, start_ms, pause_ms;
	struct ticket_runner runner;
	unsigned int	 requests;	/* of each client, or 0 for no limit */
	int64_t		 timeout_ms;	/* or 0 */
	bool		 streams, is_pinned;
};

struct sim {
	struct sim_group groups[SIM_GROUPS];
	unsigned int	 slots;
	int64_t		 prepare_ms, jitter_ms;
	int64_t		 expiry_ms;	/* of an idle model, or 0 for never */
	bool		 fits_two;	/* although it evicts */
	bool		 evicts;	/* only one model fits */
	bool		 loads_in_order; /* as before version 0.11.5 */
	bool		 hides_slots, reports_times;
	/* The router's queue time and latency target, or 0 for none. */
	int64_t		 queue_ms, ttft_ms;
};

struct sim_result {
	struct {
		unsigned int	responses;
		int64_t		mean_ms, longest_ms;
	}		groups[SIM_GROUPS];
	unsigned int	loads, refusals, cancelled_evictions;
};

/* Run for SIM_MS, either through the scheduler or directly. */
struct sim_result sim_run(const struct sim *sim, bool through_drover);

#endif
