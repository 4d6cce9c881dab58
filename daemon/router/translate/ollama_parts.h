/*
 * Translates the parts of a response other than text to Ollama's format: tool
 * calls, log probabilities and the final statistics.  See ollama.h.
 */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_PARTS_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_PARTS_H

#include <stddef.h>

#include <jansson.h>

/* Merge a fragment of a streamed tool call into the list of calls. */
void	translate_call_part(json_t *calls, const json_t *part);
/* Return the calls in Ollama's format, or NULL if there are none. */
json_t	*translate_calls(const json_t *calls);

/*
 * Append each token's log probability, with a limited number of alternatives.
 */
void	translate_logprobs(json_t *logprobs, const json_t *tokens,
	    size_t top_count);

struct response_stats {
	double		prompt_ms, answer_ms;	/* 0 if unknown */
	json_int_t	prompt_tokens, answer_tokens;
};

/* Record the statistics in an event, if it has any. */
void	translate_record_stats(struct response_stats *stats,
	    const json_t *event);
void	translate_add_stats(json_t *object, const struct response_stats *stats);

#endif
