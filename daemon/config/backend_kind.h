/*
 * What is true of a kind of model server, whoever asks: a row for each.  How
 * one is watched stands in collect/driver_*.c.  Constants only; any thread.
 */
#ifndef DROVER_CONFIG_BACKEND_KIND_H
#define DROVER_CONFIG_BACKEND_KIND_H

#include <stdbool.h>

#include <drover/enums.h>

#include "config/config.h"

struct backend_traits {
	enum drover_backend_kind	kind;
	enum config_backends_kind	setting;	/* backends[].kind */
	/* Its name in ps(1), and the name of a backend that was discovered.
	   The kind "openai" has no program, so there it is only the latter. */
	const char			*program;
	/* Of its models, in /v1/models; NULL: others say that too. */
	const char			*owner;
	bool				ollama_api;	/* it speaks */
	/* Pulls, makes and removes models, loads and unloads them when it is
	   told to; others have those that they were started with. */
	bool				manages_models;
	/* Tells the GGUF file of a model, which an Ollama can be given. */
	bool				names_files;
	/* Where it has several models, it starts and ends a server for one
	   when it is told to. */
	bool				starts_models;
	/* A process for each model in memory; what hangs may be one of them. */
	bool				has_engines;
};

/* Never NULL: of UNKNOWN nothing is true. */
const struct backend_traits *backend_traits(enum drover_backend_kind kind);
/* Whose models those are; UNKNOWN: nobody's. */
enum drover_backend_kind backend_kind_of_owner(const char *owner);
/* Return true if that owner is a proxy that starts engines on demand. */
bool	backend_owner_is_proxy(const char *owner);
/* UNKNOWN: it is not set. */
enum drover_backend_kind backend_kind(enum config_backends_kind setting);

#endif
