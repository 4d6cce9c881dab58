/*
 * What servers with OpenAI's API have in common: their models, what is
 * concluded from what they count, and a canary.  The first part does no I/O:
 * bytes in, values out; -EBADMSG when the bytes are something else, -ENOMEM.
 */
#ifndef DROVER_COLLECT_BACKEND_OPENAI_H
#define DROVER_COLLECT_BACKEND_OPENAI_H

#include "collect/backend_driver.h"
#include "collect/backend_watch.h"

/* Of GET /v1/models.  The list is cleared first and sorted afterwards. */
int	openai_parse_models(const char *body, size_t length,
	    struct model_list *models);
/* Who owns its models, by which servers are told apart; "": not told. */
void	openai_parse_owner(const char *body, size_t length, char *owner,
	    size_t size);

/* -EBADMSG: there is none of theirs. */
int	vllm_parse_metrics(const char *body, size_t length,
	    struct server_metrics *metrics);
int	sglang_parse_metrics(const char *body, size_t length,
	    struct server_metrics *metrics);

/* For drivers. */
enum verdict openai_take_models(struct backend_watch *watch,
	    const struct http_result *result);
/*
 * Parse /v1/models of a backend of the kind "openai", and switch between the
 * generic driver and that for llama-swap according to the owner of the models.
 */
enum verdict openai_take_listing(struct backend_watch *watch,
	    const struct http_result *result);
/* Return how many models of the list are loaded. */
double	openai_count_loaded(const struct model_list *models);
void	openai_conclude(struct backend_watch *watch);
int	openai_question(const struct canary_question *question,
	    json_t **value);

#endif
