/*
 * Drivers for the kinds of model server.  A driver defines which endpoints are
 * polled and how the responses are interpreted.  Each has a file driver_*.c
 * and a row in backend_kinds.def.
 */
#ifndef DROVER_COLLECT_BACKEND_DRIVER_H
#define DROVER_COLLECT_BACKEND_DRIVER_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "collect/backend.h"
#include "collect/backend_watch.h"
#include "collect/canary.h"
#include "http/http_client.h"

struct backend_watch;
struct backend_endpoint;

struct backend_driver {
	/* Requested in order in each round, starting with the probe. */
	const struct backend_endpoint	*endpoints;
	size_t			 endpoint_count;
	/* The second endpoint is essential, and can replace the probe. */
	bool			 second_is_probe;
	/* An extra request does not delay others while a slot is free. */
	bool			 has_slots;
	/* Return true if this 503 body means "loading".  May be NULL. */
	bool	(*is_loading)(const char *body, size_t length);
	/* Override rest_turns, unless it returns NULL.  May be NULL. */
	const struct backend_endpoint *(*at_rest)(
		    const struct backend_watch *watch);
	/* Convert the results of a round into metric values and models. */
	void	(*conclude)(struct backend_watch *watch);
	/*
	 * The path for canary requests.  canary() builds their body, or returns
	 * -EINVAL if none can be sent now.
	 */
	const char		*canary_path;
	/* The canary path for a server that loads models on demand, or NULL. */
	const char		*canary_path_several;
	int	(*canary)(const struct canary_question *question,
		    json_t **body);
};

#define BACKEND_DRIVER(context, NAME, value, word, driver, ...)		\
	extern const struct backend_driver driver##_driver;
DROVER_BACKEND_KINDS(BACKEND_DRIVER, )
#undef BACKEND_DRIVER

/*
 * Return the driver for a kind.  The driver for UNKNOWN detects the kind and
 * has no canary.
 */
const struct backend_driver *backend_driver(enum drover_backend_kind kind);
/* Return the driver that polls this backend now. */
const struct backend_driver *backend_driver_of(
	    const struct backend_watch *watch);

struct backend_question {
	const char	*path;
	const char	*authority;	/* HOST:PORT */
	uint64_t	 timeout_ms;
	bool		 has_key;	/* a key was sent */
	bool		 has_password;	/* as basic authentication */
	int		 key_error;	/* error from reading the key */
};

/* Return true if the response says that the key is missing or wrong. */
bool	backend_wants_key(const struct http_result *result);

/* Format a one-line message for a failure or a status other than 200. */
void	backend_message(char *message, size_t size,
	    const struct backend_question *question,
	    const struct http_result *result);
enum drover_backend_state backend_failure_state(
	    const struct http_result *result);

/* backend_openai.c */

/* Parse the body of GET /v1/models.  The list is replaced and sorted. */
int	openai_parse_models(const char *body, size_t length,
	    struct model_list *models);
/* Add the capabilities that labels name.  A missing label proves nothing. */
void	openai_parse_labels(struct backend_model *model, const json_t *labels);
/* Get the owner of the first model, which identifies the server, or "". */
void	openai_parse_owner(const char *body, size_t length, char *owner,
	    size_t size);

/* These return -EBADMSG if the body has no metrics of that server. */
int	vllm_parse_metrics(const char *body, size_t length,
	    struct server_metrics *metrics);
int	sglang_parse_metrics(const char *body, size_t length,
	    struct server_metrics *metrics);

/* Response handlers and other helpers that the drivers share. */
enum verdict openai_handle_models(struct backend_watch *watch,
	    const struct http_result *result);
/*
 * Parse the /v1/models response of a generic kind, and switch to the driver
 * that the models' owner indicates.
 */
enum verdict openai_handle_listing(struct backend_watch *watch,
	    const struct http_result *result);
/* Read the states of the listed models from the array named key. */
enum verdict openai_handle_states(struct backend_watch *watch,
	    const struct http_result *result, const char *key,
	    void (*parse)(struct backend_model *, const json_t *));
/* Conclude a round of a server that has the trait swaps_models. */
void	openai_conclude_swapping(struct backend_watch *watch);
void	openai_conclude(struct backend_watch *watch);
int	openai_question(const struct canary_question *question, json_t **value);

#endif
