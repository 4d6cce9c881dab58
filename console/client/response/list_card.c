/* Prints the cards of a model; see drover-models(7). */
#include <math.h>
#include <string.h>

#include "answer.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "text/text.h"
#include "text/usage.h"
#include "text/value.h"
#include "word.h"

#define LINE_BYTES	1024
#define ADD(...)	str_add(line, LINE_BYTES, __VA_ARGS__)
#define TOKENS(object, member)						\
	format_tokens((char[32]){ "" }, json_get_number(object, member))
#define BYTES(object, member)						\
	value_format_real((char[32]){ "" }, 32,				\
	    json_get_number(object, member), UNIT_bytes, STYLE_SHORT)

static const char *
format_tokens(char text[32], double tokens)
{
	if (tokens >= 1024)
		str_fmt(text, 32, "%.*fk", fmod(tokens, 1024) != 0,
		    tokens / 1024);
	else
		str_fmt(text, 32, "%.0f", tokens);
	return text;
}

/* Print a line, and empty it.  Only the first of a topic has the label. */
static void
print_line(FILE *stream, const char *label, char line[LINE_BYTES])
{
	if (line[0] == '\0')
		return;
	fprintf(stream, "%-9s ", label);
	show_text(stream, line);
	line[0] = '\0';
}

/* Add the known settings, except those that "other" has too. */
static void
add_settings(char line[LINE_BYTES], const json_t *settings, const json_t *other)
{
	static const struct {
		const char	*member, *before, *after;
	} parts[] = { { "cache", "", " cache" },
		{ "flash_attention", "flash attention ", "" },
		{ "slots", "", " at a time" },
		{ "gpu_share", "", "% on the GPU" },
		{ "weights", "weights ", "" } };

	/* The last two matter only as differences. */
	for (size_t i = 0; i < ARRAY_SIZE(parts) - (other == NULL ? 2 : 0);
	    i++) {
		const json_t *value = json_object_get(settings,
		    parts[i].member);

		if (value == NULL || json_is_null(value) ||
		    json_equal(value, json_object_get(other, parts[i].member)))
			continue;
		ADD("%s%s", line[0] != '\0' ? ", " : "", parts[i].before);
		if (json_is_string(value))
			ADD("%s%s", json_string_value(value), parts[i].after);
		else
			ADD("%.0f%s", json_number_value(value), parts[i].after);
	}
}

static void
print_context(FILE *stream, const json_t *card)
{
	char line[LINE_BYTES] = "";

	if (json_get_number(card, "context") > 0)
		ADD("%s (%s)", TOKENS(card, "context"),
		    row_is(card, "context_source", "modelfile") ?
		    "from its Modelfile" :
		    row_is(card, "context_source", "server") ?
		    "from OLLAMA_CONTEXT_LENGTH" :
		    row_is(card, "context_source", "default") ?
		    "Ollama's default" :
		    row_is(card, "context_source", "model") ?
		    "the model's maximum" : "as loaded now");
	else
		ADD("unknown until it is loaded");
	print_line(stream, "Context", line);
	add_settings(line, json_object_get(card, "settings"), NULL);
	print_line(stream, "Settings", line);
}

static void
print_memory(FILE *stream, const json_t *card)
{
	const json_t *memory = json_object_get(card, "memory");
	double longest = json_get_number(memory, "gpu_context");
	const char *gpus = json_get_integer(memory, "gpus") > 1 ?
	    "these GPUs" : "this GPU";
	char line[LINE_BYTES] = "";
	const json_t *size;
	size_t i;

	json_array_foreach(json_object_get(memory, "sizes"), i, size)
		ADD("%s%s %s", i > 0 ? "   " : "", TOKENS(size, "context"),
		    BYTES(size, "bytes"));
	if (row_is(memory, "basis", "files"))
		ADD("unknown, because drover does not know the model's layout");
	print_line(stream, "Fits", line);
	/* More may fit, because servers differ in what they leave unused. */
	if (longest == json_get_number(memory, "trained_context"))
		ADD("its whole context should fit on %s", gpus);
	else if (longest > 0)
		ADD("about %s should fit on %s", TOKENS(memory, "gpu_context"),
		    gpus);
	print_line(stream, "", line);
	if (row_is(memory, "basis", "assumed"))
		ADD("a rough estimate: the server is down or old, or its "
		    "settings are unknown");
	else if (row_is(memory, "basis", "corrected"))
		ADD("estimated from its metadata, and corrected by a load");
	else if (row_is(memory, "basis", "metadata"))
		ADD("estimated from its metadata");
	else if (json_get_number(memory, "measured") > 0)
		ADD("it used %s when it was loaded", BYTES(memory, "measured"));
	else if (json_get_number(memory, "files") > 0)
		ADD("its files have %s", BYTES(memory, "files"));
	print_line(stream, "", line);
	text_clean(line, sizeof(line), json_get_text(json_object_get(card,
	    "fit"), "text"));
	if (line[0] != '\0')
		usage_continue(stream, fprintf(stream, "Next load "), line);
}

static void
print_use(FILE *stream, const json_t *card)
{
	const json_t *use = json_object_get(card, "use");
	long long cuts = json_get_integer(card, "cut_chats");
	long long responses = json_get_integer(use, "responses");
	char line[LINE_BYTES] = "";

	if (responses > 0)
		ADD("typically %s tokens, at most %s after any cut "
		    "(%lld response%s)", TOKENS(use, "typical_tokens"),
		    TOKENS(use, "most_tokens"), responses,
		    responses == 1 ? "" : "s");
	else
		ADD("unknown: no response has been measured");
	print_line(stream, "You use", line);
	if (cuts > 0)
		ADD("at least %lld chat%s cut in the last 24 h", cuts,
		    cuts == 1 ? " was" : "s were");
	else if (responses > 0)
		ADD("no cut is known, but a server can drop old messages "
		    "silently");
	print_line(stream, "", line);
}

static void
print_speeds(FILE *stream, const json_t *card)
{
	const json_t *speeds = json_object_get(card, "speeds");
	char line[LINE_BYTES] = "unknown: too few responses have been timed";
	const json_t *speed, *settings;
	size_t i;

	if (json_array_size(speeds) == 0)
		print_line(stream, "Speed", line);
	json_array_foreach(speeds, i, speed) {
		double change = json_get_number(speed, "change");

		settings = json_object_get(speed, "settings");
		str_clip(line, sizeof(line), json_get_text(settings,
		    "version"));
		/* The present settings may have no speed yet. */
		add_settings(line, settings, json_object_get(
		    json_array_size(speeds) == 1 ? card :
		    json_array_get(speeds, i > 0 ? i - 1 : 1), "settings"));
		ADD("%s%.1f tok/s (", line[0] != '\0' ? ": " : "",
		    json_get_number(speed, "tokens_per_s"));
		if (!isnan(change))
			ADD("%+.0f%%, ", 100 * change);
		else if (i > 0)
			ADD("no clear change, ");
		ADD("%lld responses)", (long long)json_get_integer(speed,
		    "responses"));
		print_line(stream, i == 0 ? "Speed" : "", line);
	}
}

static void
print_reloads(FILE *stream, const json_t *reloads, const char *least)
{
	char line[LINE_BYTES] = "";
	const json_t *reload;
	double total = 0;
	size_t i;

	json_array_foreach(reloads, i, reload)
		total += json_get_number(reload, "count");
	if (total > 0)
		ADD("%s%.0f seen in the last 24 h", least, total);
	else
		ADD("none seen in the last 24 h");
	print_line(stream, "Reloads", line);
	json_array_foreach(reloads, i, reload) {
		const char *client = json_get_string(reload, "client");

		ADD("%.0f ", json_get_number(reload, "count"));
		if (row_is(reload, "cause", "context"))
			ADD("to change the context to %s for %s",
			    TOKENS(reload, "context"),
			    client != NULL ? client : "an unknown client");
		else if (row_is(reload, "cause", "swap"))
			ADD("after %s was used", json_get_text(reload,
			    "model"));
		else if (row_is(reload, "cause", "restart"))
			ADD("after a restart, a crash or a change of model");
		else if (row_is(reload, "cause", "unloaded"))
			ADD("after it had been unloaded");
		else
			ADD("for an unknown reason");
		print_line(stream, "", line);
	}
}

void
list_cards(FILE *stream, const json_t *response)
{
	char line[LINE_BYTES] = "";
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(response, "cards"), i, item) {
		const char *least = json_get_flag(item, "more_events") ?
		    "at least " : "";

		ADD("%s on %s/%s", json_get_text(item, "model"),
		    json_get_text(item, "node"),
		    json_get_text(item, "backend"));
		print_line(stream, i > 0 ? "\nModel    " : "Model", line);
		print_context(stream, item);
		print_memory(stream, item);
		print_use(stream, item);
		print_speeds(stream, item);
		print_reloads(stream, json_object_get(item, "reloads"), least);
	}
	json_array_foreach(json_object_get(response, "other_nodes"), i, item)
		if (json_is_string(item))
			ADD("%s%s", i > 0 ? ", " : "", json_string_value(item));
	if (line[0] != '\0')
		ADD("; select one with -n");
	print_line(stream, "Also on", line);
}
