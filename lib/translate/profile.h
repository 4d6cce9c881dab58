/*
 * Adapts an OpenAI request to the server that will receive it.  Translators
 * write requests for llama-server, which has the most options, and a profile
 * from backend_kinds.def says how another server or a hosted API differs.  What
 * no table can know, such as the exact size of a prompt or the options of a new
 * model, is learned from the server's refusal.  Does no I/O.
 */
#ifndef DROVER_TRANSLATE_PROFILE_H
#define DROVER_TRANSLATE_PROFILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "lib/json_scan.h"
#include "lib/json_writer.h"

struct option_rule {
	const char	*name;
	const char	*to;		/* the server's name, if it differs */
	const char	*also;		/* a second name to send, or NULL */
	/* If set, the rule applies only to chats with models that match. */
	const char	*models;
	double		 min, max;	/* both 0 if any value is accepted */
	/* Sent for a value below the range.  NULL means min, and "" nothing. */
	const char	*below;
	bool		 drop;
};

/* The response_format that requests JSON of any shape. */
enum json_mode {
	JSON_MODE_LLAMA,	/* json_object with a schema */
	JSON_MODE_OBJECT,	/* json_object alone */
	JSON_MODE_SCHEMA	/* json_schema */
};

struct server_profile {
	const char	*name;
	const char	*host;		/* pattern; NULL unless it is hosted */
	/* The rules end with a NULL name.  The pointer may be NULL. */
	const struct option_rule *options;
	enum json_mode	 json;
	unsigned int	 stops_max;	/* stop sequences; 0 for any number */
	/* Without max_tokens, /v1/completions stops after a few tokens. */
	bool		 needs_limit;
	bool		 effort;	/* has the option reasoning_effort */
	/* The provider accepts the reasoning of earlier messages. */
	bool		 reads_reasoning;
	/* The ID of a tool call must be nine letters or digits. */
	bool		 short_call_ids;
	/* The provider is unknown, so a client's own options are tried. */
	bool		 assumed;
};

/* Return the profile of a kind, or NULL if it needs no changes. */
const struct server_profile *profile_of_kind(enum drover_backend_kind kind);
/* Return the profile of the hosted API at a host name, never NULL. */
const struct server_profile *profile_of_host(const char *host);

/* How often one request may be amended for one backend. */
#define AMENDMENTS_MAX		8
#define AMENDMENT_NAMES_MAX	16
#define OPTION_NAME_BYTES	32

/* What a backend's refusals of one request have shown.  Zero it before use. */
struct amendments {
	unsigned int	 count;
	size_t		 refused_count;
	char		 refused[AMENDMENT_NAMES_MAX][OPTION_NAME_BYTES];
	const char	*limit_name;	/* of the token limit, or NULL */
	uint32_t	 limit;		/* a lower token limit, or 0 */
	unsigned int	 stops_max;	/* stop sequences, or 0 */
	bool		 no_limit;	/* the server's own limit is lower */
	bool		 loose_schema;	/* the schema cannot be strict */
	bool		 plain_messages; /* omit the reasoning of messages */
	bool		 short_call_ids;
};

/* One request and its destination. */
struct adaptation {
	const struct server_profile *profile;
	uint32_t	 context;	/* the model's, or 0 if unknown */
	bool		 translated;	/* drover wrote the request */
	bool		 thinks;	/* the client requires reasoning */
	struct amendments amendments;
};

/*
 * adapt.c: append the adapted request to the writer.  Returns false, and
 * appends nothing, if the body is not a JSON object.
 */
bool	adapt_request(const struct adaptation *adaptation,
	    struct json_part body, struct json_writer *to);

/* Check whether a request has more stop sequences than the server accepts. */
bool	adapt_has_excess_stops(const struct adaptation *adaptation,
	    struct json_part body);

/*
 * amend.c: update the amendments after the server has refused the request
 * "sent".  Returns true if the request should be adapted and sent again.  Only
 * options are given up, never the prompt, the tools, the stop sequences or the
 * output format, and the response never exceeds the client's token limit.
 */
bool	amend_request(struct adaptation *adaptation, struct json_part sent,
	    int status, struct json_part error);

#endif
