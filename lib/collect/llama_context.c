#include "collect/llama_context.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "backend/store_path.h"
#include "collect/process_table.h"
#include "lib/words.h"

#define ENVIRONMENT_BYTES	32768
/* llama-server rounds the context of a slot up to a multiple of this. */
#define PADDING_TOKENS		256
/* Without --parallel, it has this many slots and a shared context. */
#define AUTOMATIC_SLOTS		4

struct llama_sources {
	const struct program_line	*line;
	const char			*environment;
	size_t				 length;
};

static const char *
find_variable(const struct llama_sources *sources, const char *name)
{
	return store_path_variable(sources->environment, sources->length, name,
	    NULL);
}

/* Return the value of an option that has two names and a variable, or 0. */
static double
find_number(const struct llama_sources *sources, const char *brief,
    const char *name, const char *variable)
{
	const char *value = program_line_option(sources->line, brief);

	if (value == NULL)
		value = program_line_option(sources->line, name);
	if (value == NULL)
		value = find_variable(sources, variable);
	return value != NULL ? (double)strtol(value, NULL, 10) : 0;
}

/* Return 1 for a unified cache, 0 for separate ones, and -1 if it is unset. */
static int
find_unified(const struct llama_sources *sources)
{
	static const char *const on[] = { "-kvu", "--kv-unified" };
	static const char *const off[] = { "-no-kvu", "--no-kv-unified" };
	static const char *const truths[] = { "1", "true", "on", "enabled" };
	const char *value = find_variable(sources, "LLAMA_ARG_KV_UNIFIED");
	const char *word = sources->line->bytes;
	int unified = value == NULL ? -1 : WORDS_HAVE(truths, value);

	while ((word = program_line_next(sources->line, word)) != NULL)
		if (WORDS_HAVE(on, word) || WORDS_HAVE(off, word))
			unified = WORDS_HAVE(on, word);
	return unified;
}

struct llama_context
llama_context_parse(const struct program_line *line, const char *environment,
    size_t length)
{
	const struct llama_sources sources = { line, environment, length };
	int unified = find_unified(&sources);

	return (struct llama_context){
		.tokens = fmax(0, find_number(&sources, "-c", "--ctx-size",
		    "LLAMA_ARG_CTX_SIZE")),
		.unified = unified == 1,
		.automatic = length > 0 && unified == -1 &&
		    find_number(&sources, "-np", "--parallel",
		    "LLAMA_ARG_N_PARALLEL") <= 0
	};
}

struct llama_context
llama_context_read(int pid)
{
	char environment[ENVIRONMENT_BYTES];
	struct program_line line;

	if (pid == 0 || !program_line_read(&line, pid))
		return (struct llama_context){ 0 };
	return llama_context_parse(&line, environment, process_read_file(pid,
	    "environ", environment, sizeof(environment)));
}

bool
llama_context_is_shared(const struct llama_context *context, double slots,
    double slot_tokens)
{
	if (!(slots > 1 && slot_tokens > 0))
		return false;
	/* The sizes decide, even if the environment is unknown. */
	if (context->tokens > 0)
		return slot_tokens >= context->tokens &&
		    slot_tokens >= context->tokens / slots + PADDING_TOKENS;
	return context->unified ||
	    (context->automatic && slots == AUTOMATIC_SLOTS);
}
