/*
 * Static properties of each kind of model server.  The code that monitors each
 * kind is in collect/driver_*.c.  Safe to call from any thread.
 */
#ifndef DROVER_CONFIG_BACKEND_KIND_H
#define DROVER_CONFIG_BACKEND_KIND_H

#include <stdbool.h>

#include <drover/enums.h>

#include "config/config.h"

struct backend_traits {
	enum drover_backend_kind	kind;
	enum config_backends_kind	setting;	/* backends[].kind */
	/*
	 * Process name in ps(1), also used to name a discovered backend.  The
	 * kind "openai" has no program and uses it only as a backend name.
	 */
	const char			*program;
	/*
	 * The owner that this server reports in /v1/models, or NULL if the
	 * owner does not identify the server.
	 */
	const char			*owner;
	bool				ollama_api;	/* has the Ollama API */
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
};

/* Return the traits of a kind, never NULL.  UNKNOWN has no traits set. */
const struct backend_traits *backend_traits(enum drover_backend_kind kind);
/* Return the kind of server that reports this model owner, or UNKNOWN. */
enum drover_backend_kind backend_kind_of_owner(const char *owner);
/*
 * Return true if this model owner identifies a proxy that starts engines on
 * demand.
 */
bool	backend_owner_is_proxy(const char *owner);
/* Convert a backends[].kind setting.  Returns UNKNOWN for "auto". */
enum drover_backend_kind backend_kind(enum config_backends_kind setting);

#endif
