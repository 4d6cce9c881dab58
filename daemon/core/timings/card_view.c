#include "core/timings/card_view.h"

#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "core/diagnose/offload.h"
#include "core/timings/timings.h"
#include "detect/order.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/fit.h"
#include "rules/target.h"

#define GIB		0x1p30

/* The server's GPUs, or all 0 if it may be remote or they share the memory. */
struct card_gpus {
	size_t	count;
	double	total;
	/* This includes the server's own models, which it would unload. */
	double	available;
};

/* A proxy or a tunnel to Ollama has neither its environment nor its GPUs. */
static bool
runs_here(const struct card_subject *subject)
{
	return subject->entry->slots.runs_models;
}

static struct card_gpus
measure_gpus(const struct card_subject *subject)
{
	struct gpu_usage usage = { .usable = 0 };

	if (runs_here(subject))
		offload_get_usage(subject->core->offload, subject->status,
		    &usage);
	if (!(usage.size > 0) || usage.shares_memory)
		return (struct card_gpus){ 0 };
	return (struct card_gpus){ usage.usable, usage.size,
		usage.size - usage.used +
		fmax(subject->status->value[BACKEND_METRIC_memory_gpu], 0) };
}

void
card_read_setup(struct card_setup *setup, const struct card_subject *subject)
{
	const struct backend_entry *entry = subject->entry;
	const struct backend_model *model = subject->model;
	double share = model->memory_gpu_bytes / model->memory_bytes;

	memset(setup, 0, sizeof(*setup));
	str_clip(setup->version, sizeof(setup->version),
	    subject->status->version);
	str_clip(setup->digest, sizeof(setup->digest),
	    model->weights[0] != '\0' ? model->weights : model->digest);
	if (runs_here(subject)) {
		setup->cache = (int)entry->slots.options.cache;
		setup->flash = (int)entry->slots.options.flash;
	}
	setup->slots = (int)ollama_slots_get(&entry->slots, &entry->work,
	    subject->status->version, model);
	/* Coarse steps keep a slightly different load in the same setup. */
	setup->gpu_percent = !(share >= 0) ? -1 :
	    10 * (int)(10 * fmin(share / OFFLOAD_FULL_SHARE, 1));
}

/* Ollama runs llama-server from this version on. */
static bool
is_current(const struct card_subject *subject)
{
	return strverscmp(subject->status->version, "0.30.0") >= 0;
}

double
card_get_default_context(const struct card_subject *subject,
    const char **source)
{
	const struct ollama_options *options = &subject->entry->slots.options;
	const struct backend_model *model = subject->model;
	double tokens = NAN, total = measure_gpus(subject).total;
	/* Ollama's default also grows with shared memory, as on an APU. */
	bool knows_total = total > 0 || subject->core->gpus->count == 0;
	const char *name = NULL;

	if (model->sets_context) {
		tokens = model->context_limit;
		name = "modelfile";
	} else if (runs_here(subject) && options->context > 0) {
		tokens = options->context;
		name = "server";
	} else if (runs_here(subject) && knows_total &&
	    options->flash != OLLAMA_FLASH_UNKNOWN && is_current(subject)) {
		tokens = total >= 47 * GIB ? 262144 :
		    total >= 23 * GIB ? 32768 : 4096;
		name = "default";
	}
	if (source != NULL)
		*source = model->context_limit < tokens ? "model" : name;
	return model->context_limit < tokens ? model->context_limit : tokens;
}

/*
 * Return the memory for a context size, or NaN.  Ollama chooses a larger batch
 * for a long context only if enough of the available memory then remains.
 */
static double
compute_bytes(const struct backend_model *model, const struct card_setup *given,
    double context, double available)
{
	struct layout_setup setup = { .context_tokens = context,
		.batch_tokens = LAYOUT_BATCH,
		.slots = (unsigned int)MAX(given->slots, 1),
		.cache = (unsigned int)given->cache,
		.has_flash = given->flash != OLLAMA_FLASH_OFF };
	double share = (model->size_bytes + layout_get_bytes(&model->layout,
	    &setup)) / available;

	if (setup.has_flash && context > 4096 && share <= 0.75)
		setup.batch_tokens *= context > 32768 && share <= 0.6 ? 4 : 2;
	return model->size_bytes + layout_get_bytes(&model->layout, &setup);
}

static const struct model_card *
find_card(const struct card_subject *subject)
{
	return cards_find(&subject->core->timings->cards, subject->status->name,
	    subject->model->name);
}

/* Return a measurement with the present settings, whose bytes may be 0. */
static struct card_measurement
find_measurement(const struct card_subject *subject,
    const struct card_setup *setup)
{
	const struct backend_model *model = subject->model;
	const struct model_card *card = find_card(subject);
	struct card_measurement past = { .bytes = 0 };

	/* Of such a runner's two caches, Ollama counts only the window's. */
	if (model->layout.window_values > 0)
		return past;
	if (model->memory_bytes > 0 && model->context_tokens > 0)
		return (struct card_measurement){ *setup, model->context_tokens,
			model->memory_bytes };
	if (card != NULL)
		past = card->measured;
	past.setup.gpu_percent = setup->gpu_percent;
	if (memcmp(&past.setup, setup, sizeof(*setup)) != 0)
		past.bytes = 0;
	return past;
}

static double
get_correction(const struct backend_model *model,
    const struct card_setup *setup, const struct card_measurement *measured,
    double available)
{
	return !(measured->bytes > 0) ? 0 : fmax(measured->bytes -
	    compute_bytes(model, setup, measured->context_tokens, available),
	    -model->size_bytes / 2);
}

/* Return the memory for a context size, corrected by a load, or NaN. */
static double
estimate_bytes(const struct card_subject *subject,
    const struct card_setup *setup, double context)
{
	const struct backend_model *model = subject->model;
	struct card_measurement measured = find_measurement(subject, setup);
	struct card_gpus gpus = measure_gpus(subject);
	double available = gpus.count > 0 ? gpus.available :
	    subject->core->sample->node[NODE_METRIC_memory_available];

	if (context > model->layout.trained_tokens)
		context = model->layout.trained_tokens;
	return compute_bytes(model, setup, context, available) +
	    get_correction(model, setup, &measured, available);
}

void
card_fill_row(struct drover_model_row *row, const struct core_services *core,
    const struct backend_model *model)
{
	struct card_subject subject = { .core = core, .model = model,
		.status = backends_find(core->backends, row->backend) };
	const struct model_card *card;
	const struct card_period *last;
	struct card_setup setup;

	if (subject.status == NULL || model->elsewhere)
		return;
	card = find_card(&subject);
	if (card == NULL && model->layout.trained_tokens == 0)
		return;
	subject.entry = backends_get_entry(core->backends,
	    (size_t)(subject.status - core->backends->statuses));
	card_read_setup(&setup, &subject);
	row->memory_needed = estimate_bytes(&subject, &setup,
	    card_get_default_context(&subject, NULL));
	if (card == NULL || card->period_count == 0)
		return;
	last = &card->periods[card->period_count - 1];
	if (last->speed.typical > 0 &&
	    strcmp(last->setup.version, setup.version) == 0 &&
	    strcmp(last->setup.digest, setup.digest) == 0)
		row->speed_typical = last->speed.typical;
}

/* Returns NULL for an unknown amount, which is not positive. */
static json_t *
pack_amount(double amount)
{
	return amount > 0 && amount < 0x1p62 ?
	    json_integer((json_int_t)amount) : NULL;
}

static json_t *
pack_setup(const struct card_setup *setup)
{
	const char *cache = layout_name_cache((unsigned int)setup->cache);

	return json_pack("{s:s, s:s, s:s?, s:s?, s:o?, s:o?}",
	    "version", setup->version, "weights", setup->digest,
	    "cache", cache[0] != '\0' ? cache : NULL,
	    "flash_attention", setup->flash == OLLAMA_FLASH_ON ? "on" :
	    setup->flash == OLLAMA_FLASH_OFF ? "off" :
	    setup->flash == OLLAMA_FLASH_AUTO ? "auto" : NULL,
	    "slots", pack_amount(setup->slots), "gpu_share",
	    setup->gpu_percent < 0 ? NULL : json_integer(setup->gpu_percent));
}

static double
find_longest_context(const struct backend_model *model,
    const struct card_setup *setup, double bytes)
{
	double context = model->layout.trained_tokens;

	while (context > 0 && compute_bytes(model, setup, context, 0) > bytes)
		context = 1024 * (ceil(context / 1024) - 1);
	return context;
}

static json_t *
pack_memory(const struct card_subject *subject, const struct card_setup *setup,
    double context)
{
	const struct backend_model *model = subject->model;
	struct card_measurement measured = find_measurement(subject, setup);
	struct card_gpus gpus = measure_gpus(subject);
	double available = gpus.count > 0 ? gpus.available :
	    subject->core->sample->node[NODE_METRIC_memory_available];
	double room = gpus.available - (double)gpus.count * FIT_GPU_MARGIN;
	double trained = model->layout.trained_tokens, last = 0;
	double offset = get_correction(model, setup, &measured, available);
	double sizes[] = { 8192, 32768, 131072, context > 0 ? context : 8192 };
	json_t *list = json_array();
	bool has_limit = trained > 0 && gpus.count > 0 && isfinite(room) &&
	    model->size_bytes > 0;

	for (size_t i = 0; model->size_bytes > 0 && i < ARRAY_SIZE(sizes);
	    i++) {
		double tokens = fmin(trained, order_select(sizes,
		    ARRAY_SIZE(sizes), i));

		if (tokens > last)
			json_array_append_new(list, json_pack("{s:o?, s:o?}",
			    "context", pack_amount(last = tokens), "bytes",
			    pack_amount(estimate_bytes(subject, setup,
			    tokens))));
	}
	return json_pack("{s:s, s:o, s:o?, s:o?, s:o?, s:o?, s:i}", "basis",
	    json_array_size(list) == 0 ? "files" : !is_current(subject) ||
	    setup->cache == 0 || setup->slots == 0 ? "assumed" :
	    measured.bytes > 0 ? "corrected" : "metadata", "sizes", list,
	    "files", pack_amount(model->size_bytes),
	    "measured", pack_amount(measured.bytes),
	    "trained_context", pack_amount(trained),
	    "gpu_context", !has_limit ? NULL : json_integer((json_int_t)
	    find_longest_context(model, setup, room - offset)),
	    "gpus", (int)gpus.count);
}

static json_t *
pack_speeds(const struct model_card *card)
{
	const struct card_period *period = card->periods, *before = NULL;
	json_t *list = json_array();

	for (; period < card->periods + card->period_count; period++) {
		if (period->speed.typical == 0)
			continue;
		json_array_append_new(list, json_pack("{s:o, s:f, s:i, s:o?}",
		    "settings", pack_setup(&period->setup),
		    "tokens_per_s", period->speed.typical,
		    "responses", (int)period->speed.typical_count, "change",
		    before == NULL ? NULL : json_real(
		    steady_compare(&before->speed, &period->speed))));
		before = period;
	}
	return list;
}

static bool
is_same_event(const struct card_event *one, const struct card_event *other)
{
	return one->kind == other->kind &&
	    one->context_tokens == other->context_tokens &&
	    strcmp(one->name, other->name) == 0;
}

/* Count the recent events that are alike.  Returns the number of cut chats. */
static int
add_reloads(json_t *list, const struct model_card *card, int64_t since_s)
{
	static const char *const causes[CARD_EVENT_KINDS] = {
		[CARD_RESIZED] = "context", [CARD_SWAPPED] = "swap",
		[CARD_UNLOADED] = "unloaded", [CARD_RESTARTED] = "restart",
		[CARD_UNEXPLAINED] = "unknown" };
	const struct card_event *events = card->events;
	bool is_counted[CARD_EVENTS] = { false };
	int cuts = 0;

	for (size_t i = 0; i < card->event_count; i++) {
		const struct card_event *event = &events[i];
		int count = 0;

		for (size_t j = i; j < card->event_count; j++)
			if (!is_counted[j] && events[j].at_s > since_s &&
			    is_same_event(event, &events[j])) {
				is_counted[j] = true;
				count++;
			}
		if (event->kind == CARD_CUT)
			cuts += count;
		else if (count > 0)
			json_array_append_new(list, json_pack(
			    "{s:s, s:i, s:s*, s:o*}",
			    "cause", causes[event->kind], "count", count,
			    event->kind == CARD_SWAPPED ? "model" : "client",
			    event->name[0] != '\0' ? event->name : NULL,
			    "context", pack_amount(event->context_tokens)));
	}
	return cuts;
}

static json_t *
pack_history(const struct model_card *card, int64_t now_s)
{
	double lengths[CARD_LENGTHS];
	size_t count = card->length_count;
	json_t *reloads = json_array();
	int cuts = add_reloads(reloads, card, now_s - CARD_EVENT_AGE_S);

	memcpy(lengths, card->lengths, sizeof(lengths));
	return json_pack("{s:{s:i, s:o?, s:o?}, s:o, s:i, s:o, s:b}", "use",
	    "responses", (int)count, "typical_tokens",
	    count == 0 ? NULL : pack_amount(order_median(lengths, count)),
	    "most_tokens", count == 0 ? NULL :
	    pack_amount(order_select(lengths, count, count - 1)),
	    "speeds", pack_speeds(card), "cut_chats", cuts, "reloads", reloads,
	    "more_events", card->event_count == CARD_EVENTS &&
	    card->events[0].at_s > now_s - CARD_EVENT_AGE_S);
}

static const void *
next_published_row(const void *tables, enum drover_core_table table,
    size_t *cursor)
{
	return table_image_next((const struct table_image *)tables + table,
	    cursor);
}

void
card_add_fit(const struct core_services *core, const char *backend,
    const char *model, json_t *body)
{
	struct fit_query query = { .model = model,
		.next_row = next_published_row, .tables = core->published };
	char target[TARGET_BYTES];
	json_t *evicted;
	struct model_fit fit;
	size_t slot = 0;

	do {
		query.backend = table_image_next(CORE_TABLE(core, BACKEND),
		    &slot);
		if (query.backend == NULL)
			return;
		target_of_backend(target, query.backend->node,
		    query.backend->name);
	} while (strcmp(target, backend) != 0);
	query.evicts = backend_traits(query.backend->kind)->manages_models;
	fit_estimate(&fit, &query);
	evicted = json_array();
	for (size_t i = 0; i < fit.evicted_count; i++)
		json_array_append_new(evicted,
		    json_string(fit.evicted[i]->name));
	json_object_set_new(body, "fit", json_pack(
	    "{s:s, s:o?, s:o?, s:o, s:s}",
	    "verdict", fit_verdict_word(fit.verdict),
	    "needed", json_real(fit.needed), "free", json_real(fit.free),
	    "evicts", evicted, "text", fit.text));
}

static json_t *
pack_card(const struct card_subject *subject)
{
	static const struct model_card empty;
	const struct model_card *card = find_card(subject);
	const struct backend_model *model = subject->model;
	const char *source;
	double context = card_get_default_context(subject, &source);
	char target[TARGET_BYTES];
	struct card_setup setup;
	json_t *object;

	if (model->context_tokens > 0 && model->context_tokens != context) {
		context = model->context_tokens;
		source = "loaded";
	}
	card_read_setup(&setup, subject);
	object = json_pack("{s:s, s:s, s:s, s:o?, s:s?, s:o, s:o}",
	    "model", model->name, "node", subject->core->name,
	    "backend", subject->status->name, "context", pack_amount(context),
	    "context_source", source, "settings", pack_setup(&setup),
	    "memory", pack_memory(subject, &setup, context));
	json_object_update_new(object, pack_history(card != NULL ? card :
	    &empty, subject->core->sample->wall_ns / NS_PER_S));
	target_of_backend(target, subject->core->name, subject->status->name);
	if (model->state != DROVER_MODEL_STATE_LOADED)
		card_add_fit(subject->core, target, model->name, object);
	return object;
}

json_t *
card_list(const struct core_services *core, const char *name)
{
	json_t *list = json_array();

	for (size_t i = 0; i < core->backends->published; i++) {
		const struct backend_status *status =
		    &core->backends->statuses[i];
		struct card_subject subject = { core,
			backends_get_entry(core->backends, i), status, NULL };

		for (size_t j = 0; j < status->model_count; j++)
			if (backend_model_has_name(&status->models[j], name))
				subject.model = &status->models[j];
		if (subject.model != NULL && !status->hosted &&
		    !subject.model->elsewhere)
			json_array_append_new(list, pack_card(&subject));
	}
	return list;
}
