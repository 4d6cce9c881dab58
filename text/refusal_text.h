/*
 * The reasons for refusals that a log shows without a message.  A request and
 * the fault that it leads to give the same one.
 */
#ifndef DROVER_TEXT_REFUSAL_TEXT_H
#define DROVER_TEXT_REFUSAL_TEXT_H

#include "lib/str.h"

/* Ollama's statuses 403 and 404. */
#define REFUSAL_TEXT_DENIED \
	"the server does not allow the Origin or Host, or a cloud model"
#define REFUSAL_TEXT_NO_MODEL	"the server does not have the requested model"

static inline void
refusal_text_context(char *text, size_t size, double prompt_tokens,
    double context_tokens)
{
	str_fmt(text, size, "the prompt has %.0f tokens, but the context holds "
	    "only %.0f", prompt_tokens, context_tokens);
}

#endif
