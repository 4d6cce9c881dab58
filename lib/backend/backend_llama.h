/*
 * Parsers for the responses of llama-server to GET /health, /slots,
 * /v1/models, /props and /metrics, including the formats of older versions.
 * They do no I/O.  They return 0, -EBADMSG for malformed input, or -ENOMEM.
 */
#ifndef DROVER_BACKEND_BACKEND_LLAMA_H
#define DROVER_BACKEND_BACKEND_LLAMA_H

#include <stdbool.h>

#include "backend/backend_models.h"
#include "backend/backend_prometheus.h"

#define LLAMA_SLOTS_MAX	256

struct llama_slot {
	int64_t	id;
	int64_t	task;		/* task ID, or -1 if none */
	bool	busy;
	double	decoded; /* tokens generated for the slot's task, or NaN */
	double	context;	/* capacity in tokens, or NaN */
	double	used;		/* tokens stored, or NaN */
	double	processed;	/* prompt tokens processed, or NaN */
};

struct llama_slots {
	struct llama_slot	slot[LLAMA_SLOTS_MAX];
	size_t			count;
	/* Number of slots, including those that did not fit in the list. */
	size_t			seen;
	size_t			busy; /* number of busy slots, listed or not */
};

struct llama_props {
	char	version[24];
	char	file[512];	/* path of the model, or "" */
	double	slots_total;
	double	context_tokens;	/* context size of each slot */
	unsigned int supports, unsupported; /* masks of enum model_capability */
	uint64_t hash;		/* of the whole response */
	/* Hashes the path, and a marker that each process draws; or 0. */
	uint32_t instance;
	int64_t	models_max;	/* loaded at once; 0 if there is no limit */
	bool	several;	/* the server has several models */
	bool	can_sleep;	/* supports --sleep-idle-seconds */
	bool	sleeping; /* the model is unloaded until the next request */
};

/* Return "gguf" for such an element of /v1/models, or "" if it is unknown. */
const char *llama_model_format(const json_t *entry);
/* Return 0 if the body is {"status":"ok"} or similar. */
int	llama_parse_health(const char *body, size_t length);
/* Return true if the body of a 503 response says that a model is loading. */
bool	llama_is_loading(const char *body, size_t length);
/* Extract the sanitized message from any server's error body, or "". */
void	llama_parse_error(const char *body, size_t length, char *message,
	    size_t size);
int	llama_parse_slots(const char *body, size_t length,
	    struct llama_slots *slots);
/* Return the state of an entry of /v1/models, according to its "status". */
enum drover_model_state llama_model_state(const json_t *entry);
/* Parse one entry of /v1/models. */
void	llama_parse_model(struct backend_model *model, const json_t *entry);
/* Replace the list with the models, sorted.  It is empty on error. */
int	llama_parse_models(const char *body, size_t length,
	    struct model_list *models);
int	llama_parse_props(const char *body, size_t length,
	    struct llama_props *props);
/* Returns -EBADMSG if the body has no llama-server metrics. */
int	llama_parse_metrics(const char *body, size_t length,
	    struct server_metrics *metrics);

#endif
