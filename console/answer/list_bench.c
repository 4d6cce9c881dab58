#include <math.h>

#include "lib/json_get.h"
#include "list.h"

/* Add a member such as "41.5 +-3%" for a figure and its noise. */
static void
add_figure(json_t *row, const char *member, const char *value,
    const char *noise)
{
	if (json_object_get(row, value) != NULL)
		(void)json_object_set_new(row, member, json_sprintf(
		    "%.1f +-%.0f%%", json_get_number(row, value),
		    100 * json_get_number(row, noise)));
}

/* Return the generation speed, or for an embedding model the prompt speed. */
static double
speed_of(const json_t *row)
{
	double speed = json_get_number(row, "generation_tokens_per_s");

	return speed > 0 ? speed : json_get_number(row, "prompt_tokens_per_s");
}

void
list_benchmarks(FILE *stream, const json_t *answer)
{
	static const struct list_column columns[] = {
		{ "PLAN", "plan", "" }, { "time", "wall_ms", "ms" },
		{ "model", "model", "" }, { "backend", "target", "" },
		{ "version", "version", "" }, { "first token ms", "first", "" },
		{ "prompt tok/s", "prompt", "" },
		{ "generation tok/s", "generation", "" },
		{ "of best", "share", "ppm" }, { "GPU %", "gpu_percent", "" },
		{ "output", "output", "" }, { "note", "note", "" },
	};
	json_t *rows = json_deep_copy(json_object_get(answer, "benchmarks"));
	json_t *best = json_object(), *row;
	char key[LIST_WORD_BYTES];
	size_t i;

	json_array_foreach(rows, i, row) {
		snprintf(key, sizeof(key), "%" JSON_INTEGER_FORMAT " %.200s",
		    json_get_integer(row, "series"), LIST_WORD(row, "model"));
		(void)json_object_set_new(row, "group", json_string(key));
		(void)json_object_set_new(best, key, json_real(fmax(
		    speed_of(row), json_get_number(best, key))));
	}
	json_array_foreach(rows, i, row) {
		add_figure(row, "first", "first_token_ms", "first_token_noise");
		add_figure(row, "prompt", "prompt_tokens_per_s",
		    "prompt_noise");
		add_figure(row, "generation", "generation_tokens_per_s",
		    "generation_noise");
		if (speed_of(row) > 0)
			(void)json_object_set_new(row, "share", json_integer(
			    llround(1e6 * speed_of(row) / json_get_number(best,
			    json_get_text(row, "group")))));
		(void)json_object_set(row, "note", json_object_get(row,
		    json_object_get(row, "error") != NULL ? "error" : "when"));
	}
	LIST(stream, columns, rows, "no benchmarks");
	json_decref(best);
	json_decref(rows);
}
