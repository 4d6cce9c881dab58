/*
 * Static properties of each kind of model server, from backend_kinds.def.  Code
 * tests these traits instead of the kind.  Safe to call from any thread.
 */
#ifndef DROVER_CONFIG_BACKEND_KIND_H
#define DROVER_CONFIG_BACKEND_KIND_H

#include <stdbool.h>

#include <drover/enums.h>

#include "config/config.h"

/* The number of kinds, including UNKNOWN. */
#define BACKEND_KIND_COUNT(...)	1 +
#define BACKEND_KINDS		(DROVER_BACKEND_KINDS(BACKEND_KIND_COUNT, ) 1)

struct backend_traits {
	const char			*name;
	/*
	 * The owner that this server reports in /v1/models, or NULL if the
	 * owner does not identify the server.
	 */
	const char			*owner;
	bool				ollama_api;	/* has the Ollama API */
	/* The server has llama.cpp's own API, and can continue any response. */
	bool				llama_api;
	/* The server is used through the OpenAI API alone. */
	bool				generic;
	/*
	 * The server can pull, create, delete, load and unload models on
	 * request.  Other servers have only the models that they were started
	 * with.
	 */
	bool				manages_models;
	/*
	 * The server reports each model's GGUF file, which Ollama can import.
	 */
	bool				names_files;
	/*
	 * In multi-model mode, the server starts and stops a process per model
	 * on request.
	 */
	bool				starts_models;
	/*
	 * The server runs one process per loaded model, each of which can hang
	 * separately.
	 */
	bool				has_engines;
	/*
	 * The server loads models on demand, so a request may wait for another
	 * model.  The driver reads which of the listed models are loaded.
	 */
	bool				swaps_models;
	/* The server's model list does not show which models are loaded. */
	bool				hides_states;
	/* The server may serve unlisted models, and rejects unknown ones. */
	bool				hides_models;
	/* The server's progress counters advance during prompt processing. */
	bool				steps_in_prompt;
	/* The server accepts llama-server's options, including --rpc. */
	bool				llama_options;
	/* The server is tuned through environment variables (knobs.def). */
	bool				tuned_by_variables;
	/* All of the server's models are GGUF files. */
	bool				gguf;
	/* The server reports a lack of tools only by refusing a request. */
	bool				refuses_tools;
	uint16_t			port;		/* default, or 0 */
	/* The default port of newer versions, or 0 if it has not changed. */
	uint16_t			newer_port;
	/* drover-intercept(7) preserves the access to this server. */
	bool		 interceptable;
	/* drover-capture can read the requests on this server's port. */
	bool		 capturable;
};

/* Return the traits of a kind, never NULL.  UNKNOWN has no traits set. */
const struct backend_traits *backend_traits(enum drover_backend_kind kind);
/* Return the kind of server that reports this model owner, or UNKNOWN. */
enum drover_backend_kind backend_kind_of_owner(const char *owner);
/* Return OPENAI for a generic kind, and any other kind unchanged. */
enum drover_backend_kind backend_kind_general(enum drover_backend_kind kind);
/* Return the kind with this name, or UNKNOWN. */
enum drover_backend_kind backend_kind_of_name(const char *name);
/*
 * Return a backend's kind.  Up to 0.18.0, and in the flight logs of those
 * versions, a generic kind is "openai", and its name starts the version.
 */
enum drover_backend_kind backend_kind_exact(enum drover_backend_kind published,
	    const char *version);
/* Convert a backends[].kind setting.  Returns UNKNOWN for "auto". */
enum drover_backend_kind backend_kind(enum config_backends_kind setting);
/* Return a backend's configured kind.  A hosted API always counts as OPENAI. */
enum drover_backend_kind backend_kind_configured(
	    const struct config_backend_entry *backend);
/* Return the traits of the configured kind.  For "auto", no traits are set. */
const struct backend_traits *backend_traits_configured(
	    const struct config_backend_entry *backend);

/* Return true if drover has stopped the backend, and it is not yet up again. */
static inline bool
backend_state_sleeps(enum drover_backend_state state)
{
	return state == DROVER_BACKEND_STATE_ASLEEP ||
	    state == DROVER_BACKEND_STATE_WAKING;
}

/* The maximum number of RPC servers that llama.cpp accepts. */
#define GROUP_MEMBERS_MAX	16
#define GROUP_NAME_BYTES	64

/* Copy the next name and advance *members.  Returns false at the end. */
bool	group_next(const char **members, char name[GROUP_NAME_BYTES]);
bool	group_has(const char *members, const char *node);

#endif
