#include <math.h>
#include <stdio.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"

#define NEAR		80	/* percentage of a limit */

struct found {
	struct hurdle	*hurdles;
	int		 max;
	int		 count;
};

/* Count an entry and return it, or return NULL if the array is full. */
static struct hurdle *
add_hurdle(struct found *found, enum role role, enum glyph glyph)
{
	struct hurdle *hurdle = &found->hurdles[found->count];

	if (found->count++ >= found->max)
		return NULL;
	hurdle->role = role;
	hurdle->glyph = glyph;
	return hurdle;
}

void
route_why(const struct drover_route_row *row, int64_t now_ns, char *text,
    size_t size)
{
	bool closed = row->breaker == DROVER_BREAKER_CLOSED;

	*text = '\0';
	if (closed && !row->ejected) {
		str_clip(text, size, row->message);
		return;
	}
	str_fmt(text, size, "%s since %s, %s%s%s",
	    closed ? "ejected" : sign_of(SIGN_BREAKER, row->breaker).word,
	    FORMAT_MOMENT(row->since, now_ns), FORMAT_SPAN(now_ns - row->since),
	    row->message[0] != '\0' ? ": " : "", row->message);
}

/* Find either the ejected routes or those whose breaker is not closed. */
static void
find_routes(const struct ui_data *data, bool ejected, struct found *found)
{
	struct hurdle *hurdle;
	struct sign sign;

	ROW_EACH(row, data, route) {
		if ((row->breaker == DROVER_BREAKER_CLOSED) != ejected ||
		    (ejected && !row->ejected))
			continue;
		sign = sign_of(SIGN_BREAKER, row->breaker);
		hurdle = add_hurdle(found, ejected ? ROLE_WARNING : sign.role,
		    ejected ? GLYPH_AWAY : sign.glyph);
		if (hurdle == NULL)
			continue;
		str_fmt(hurdle->text, sizeof(hurdle->text), "%s on %s/%s: "
		    "%s%s for %s: %s", row->model, row->node, row->backend,
		    ejected ? "" : "breaker ", ejected ? "ejected" : sign.word,
		    FORMAT_SPAN(data->now_ns - row->since), row->message);
	}
}

static void
find_queues(const struct ui_data *data, struct found *found)
{
	const struct model_summary *served;
	struct hurdle *hurdle;
	uint32_t i;

	for (i = 0; i < data->serving.count; i++) {
		served = &data->serving.models[i];
		if (!(served->waiting > 0))
			continue;
		hurdle = add_hurdle(found, ROLE_WARNING, GLYPH_BUSY);
		if (hurdle == NULL)
			continue;
		str_fmt(hurdle->text, sizeof(hurdle->text), served->routes >
		    0 ? "%s: %s queued, oldest for %s; %s of %s slots busy" :
		    "%s: %s queued, oldest for %s; no backend has it",
		    served->name, FORMAT_SHORT(served->waiting, UNIT_count),
		    FORMAT_SHORT(served->longest, UNIT_ms),
		    FORMAT_SHORT(served->in_flight, UNIT_count),
		    FORMAT_SHORT(served->limit, UNIT_count));
	}
}

/* Append ", 12 of 10 concurrent" or similar, if that limit is set. */
static void
append_usage(struct hurdle *hurdle, double used, double limit, const char *what)
{
	if (limit > 0 && !isnan(used))
		str_add(hurdle->text, sizeof(hurdle->text), ", %s of %s %s",
		    FORMAT_SHORT(used, UNIT_count),
		    FORMAT_SHORT(limit, UNIT_count), what);
}

static void
find_keys(const struct ui_data *data, struct found *found)
{
	const struct drover_key_row *key;
	const struct key_use *use;
	struct hurdle *hurdle;
	uint32_t i;

	for (i = 0; i < data->serving.key_count; i++) {
		use = &data->serving.keys[i];
		key = data_row(data, DROVER_TABLE_KEY, use->slot);
		if (key == NULL || (key_use_share(use, key) < NEAR &&
		    !(use->refused_minute > 0)))
			continue;
		hurdle = add_hurdle(found, use->refused_minute > 0 ?
		    ROLE_WARNING : ROLE_NOTICE, GLYPH_SHUT);
		if (hurdle == NULL)
			continue;
		str_fmt(hurdle->text, sizeof(hurdle->text), "key %s is %s",
		    key->name, use->refused_minute > 0 ? "being throttled" :
		    "near its limit");
		append_usage(hurdle, use->in_flight, key->concurrency,
		    "concurrent");
		append_usage(hurdle, use->requests_minute, key->requests_limit,
		    "requests/min");
		append_usage(hurdle, use->tokens_minute, key->tokens_limit,
		    "tokens/min");
	}
}

int
hurdles_find(const struct ui_data *data, int max,
    struct hurdle hurdles[HURDLES_MOST])
{
	struct found found = {.hurdles = hurdles,
		.max = max < HURDLES_MOST ? max : HURDLES_MOST};

	find_routes(data, false, &found);
	find_queues(data, &found);
	find_keys(data, &found);
	find_routes(data, true, &found);
	return found.count;
}
