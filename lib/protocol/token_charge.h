/*
 * Decides how many tokens a request costs its key: the server's counts where
 * they are complete, and otherwise an estimate on the high side.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_TOKEN_CHARGE_H
#define DROVER_PROTOCOL_TOKEN_CHARGE_H

#include <stdbool.h>
#include <stdint.h>

#include "protocol/request_fields.h"
#include "protocol/token_count.h"

struct token_charge {
	uint32_t	prompt, output;
	uint32_t	estimated;	/* how many of them are estimates */
};

/* What a request asks for, which is needed after its body has been freed. */
struct token_demand {
	uint32_t	prompt;		/* estimated tokens of all prompts */
	uint32_t	prompts, choices;	/* at least 1 */
	uint32_t	limit;		/* tokens per choice; 0 if none */
};

/* What the router has observed of one backend's response. */
struct token_evidence {
	const struct token_meter *meter;
	uint32_t	events;		/* stream events with generated text */
	/* Tokens that the server may have generated without sending them. */
	uint32_t	unseen;
	bool		complete;
	bool		hosted;
};

struct token_demand token_charge_demand(const struct request_fields *fields);
struct token_charge token_charge_compute(const struct token_demand *demand,
	    const struct token_evidence *evidence);

#endif
