/*
 * Code shared by the drivers for OpenAI-compatible servers: model lists,
 * derived metrics and the canary request.  The parsers do no I/O.  They return
 * 0, -EBADMSG for malformed input, or -ENOMEM.
 */
#ifndef DROVER_COLLECT_BACKEND_OPENAI_H
#define DROVER_COLLECT_BACKEND_OPENAI_H

#include "collect/backend_driver.h"
#include "collect/backend_watch.h"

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
