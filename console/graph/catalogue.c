/* Find the objects that have recorded history, and name them as users do. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "drovergraph.h"
#include "lib/spelling.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "store/counts_file.h"
#include "store/series_header.h"
#include "store/series_traffic.h"

#define MODEL_PREFIX	"model/"
/* A model's file name ends with a dash and a hash of eight digits. */
#define HASH_BYTES	9
/* Each dash multiplies the number of guesses by four. */
#define DASHES_MAX	8

static void
find_path(const struct graph_place *place, struct catalogue_entry *entry)
{
	char directory[PATH_MAX + 8];

	str_setf(directory, sizeof(directory), "%s/rrd", place->directory);
	if (series_path(directory, entry->curve.node, entry->curve.object,
	    entry->path, sizeof(entry->path)) != 0)
		entry->path[0] = '\0';
}

static bool
has_path(const struct catalogue *catalogue, const char *path)
{
	for (size_t i = 0; i < catalogue->count; i++)
		if (strcmp(catalogue->entries[i].path, path) == 0)
			return true;
	return false;
}

static void
add_entry(struct catalogue *catalogue, const struct catalogue_entry *entry)
{
	if (vec_reserve(&catalogue->entries, &catalogue->capacity,
	    catalogue->count + 1) == 0)
		catalogue->entries[catalogue->count++] = *entry;
}

static void
add_model(struct catalogue *catalogue, const struct graph_place *place,
    const char *name)
{
	struct catalogue_entry entry = { .curve.node = TRAFFIC_NODE };

	str_setf(entry.curve.object, sizeof(entry.curve.object),
	    MODEL_PREFIX "%s", name);
	find_path(place, &entry);
	if (!has_path(catalogue, entry.path))
		add_entry(catalogue, &entry);
}

/* Name an entry after the installed model to which a file belongs, if any. */
static bool
find_installed_model(const struct graph_place *place,
    struct catalogue_entry *entry)
{
	struct catalogue_entry named = *entry;

	ROW_EACH_WITH_DOWN(model, &place->data, model) {
		str_setf(named.curve.object, sizeof(named.curve.object),
		    MODEL_PREFIX "%s", model->name);
		find_path(place, &named);
		if (strcmp(named.path, entry->path) != 0)
			continue;
		*entry = named;
		return true;
	}
	return false;
}

/*
 * A file name has a dash for any punctuation in a model's name.  Restore the
 * name of a model that no router knows any more, with the hash as the check.
 */
static bool
restore_model_name(const struct graph_place *place,
    struct catalogue_entry *entry, const char *stem, const char *path)
{
	char *name = entry->curve.object, *dashes[DASHES_MAX];
	unsigned int count = 0;

	if (strlen(stem) <= strlen(MODEL_PREFIX) + HASH_BYTES ||
	    str_build(name, sizeof(entry->curve.object), "%.*s",
	    (int)(strlen(stem) - HASH_BYTES), stem) != 0)
		return false;
	for (; (name = strchr(name, '-')) != NULL && count < DASHES_MAX; name++)
		dashes[count++] = name;
	for (unsigned int guess = 0; guess < 1U << 2 * count; guess++) {
		for (unsigned int i = 0; i < count; i++)
			*dashes[i] = "-:/_"[guess >> 2 * i & 3];
		find_path(place, entry);
		if (strcmp(entry->path, path) == 0)
			return true;
	}
	return false;
}

/* The path ends with NODE/OBJECT.rrd, with a dash for the object's slash. */
static void
add_file(struct catalogue *catalogue, const struct graph_place *place,
    const char *path)
{
	const char *node = path + strlen(place->directory) + strlen("/rrd/");
	const char *object = strchr(node, '/') + 1;
	struct catalogue_entry entry = { .curve.error = 0 };
	char stem[SERIES_MODEL_FILE_BYTES], *dash;
	bool named;

	/* The recorder does not write files with longer names. */
	if (has_path(catalogue, path) ||
	    str_copy(entry.path, sizeof(entry.path), path) != 0 ||
	    str_build(entry.curve.node, sizeof(entry.curve.node), "%.*s",
	    (int)(object - node - 1), node) != 0 ||
	    str_build(stem, sizeof(stem), "%.*s",
	    (int)(strlen(object) - strlen(".rrd")), object) != 0)
		return;
	if ((dash = strchr(stem, '-')) != NULL)
		*dash = '/';
	if (series_traffic_model(stem) != NULL)
		named = find_installed_model(place, &entry) ||
		    restore_model_name(place, &entry, stem, path);
	else
		named = str_copy(entry.curve.object,
		    sizeof(entry.curve.object), stem) == 0;
	if (named)
		add_entry(catalogue, &entry);
}

/* A model with counts may lack a series, whose file has the same name. */
static void
add_counted(struct catalogue *catalogue, const struct graph_place *place)
{
	char path[2 * PATH_MAX];
	glob_t found = { 0 };

	(void)place_glob(place, COUNTS_DIRECTORY "/model-*-????????.rrd",
	    &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		str_setf(path, sizeof(path), "%s/rrd/" TRAFFIC_NODE "%s",
		    place->directory, strrchr(found.gl_pathv[i], '/'));
		add_file(catalogue, place, path);
	}
	globfree(&found);
}

struct catalogue
catalogue_read(const struct graph_place *place)
{
	struct catalogue catalogue = { .count = 0 };
	glob_t found = { 0 };

	add_model(&catalogue, place, TRAFFIC_TOTAL);
	ROW_EACH_WITH_DOWN(queue, &place->data, queue)
		add_model(&catalogue, place, queue->model);
	ROW_EACH_WITH_DOWN(traffic, &place->data, traffic)
		add_model(&catalogue, place, traffic->model);
	(void)place_glob(place, "*/*.rrd", &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		add_file(&catalogue, place, found.gl_pathv[i]);
	globfree(&found);
	add_counted(&catalogue, place);
	return catalogue;
}

bool
catalogue_has_model(const struct graph_place *place, const char *name)
{
	struct catalogue catalogue;
	bool found = false;
	const char *model;

	ROW_EACH_WITH_DOWN(row, &place->data, model)
		if (model_name_same(row->name, name))
			return true;
	catalogue = catalogue_read(place);
	for (size_t i = 0; !found && i < catalogue.count; i++) {
		model = series_traffic_model(catalogue.entries[i].curve.object);
		found = model != NULL && model_name_same(model, name);
	}
	free(catalogue.entries);
	return found;
}

int
catalogue_find_backend(const struct graph_place *place, const char *node,
    const char *name, struct graph_curve *found)
{
	struct catalogue_entry live = { .curve.error = 0 };
	struct catalogue catalogue;
	int error = -ENOENT;

	if (str_build(live.curve.object, sizeof(live.curve.object),
	    "backend/%s", name) != 0)
		return -ENOENT;
	catalogue = catalogue_read(place);
	ROW_EACH_WITH_DOWN(backend, &place->data, backend) {
		str_set(live.curve.node, sizeof(live.curve.node),
		    backend->node);
		if (strcmp(backend->name, name) == 0)
			add_entry(&catalogue, &live);
	}
	for (size_t i = 0; i < catalogue.count; i++) {
		const struct graph_curve *each = &catalogue.entries[i].curve;
		bool is_preferred = strcmp(each->node, node) == 0;

		if (strcmp(each->object, live.curve.object) != 0)
			continue;
		if (is_preferred || error == -ENOENT) {
			*found = *each;
			error = 0;
		} else if (strcmp(each->node, found->node) != 0) {
			error = -ENOTUNIQ;
		}
		if (is_preferred)
			break;
	}
	free(catalogue.entries);
	return error;
}

const char *
catalogue_expand_model(const struct graph_place *place, const char *typed,
    char spec[GRAPH_SPEC_BYTES])
{
	struct graph plain = { .count = 0 }, named = { .count = 0 };
	char diagnostic[GRAPH_SPEC_BYTES];

	if (graph_add(&plain, typed, place->node, diagnostic,
	    sizeof(diagnostic)) == 0 && (graph_is_model(plain.curves) ||
	    strcmp(plain.curves[0].node, place->node) == 0 ||
	    data_node(&place->data, plain.curves[0].node) != NULL))
		return typed;
	return str_build(spec, GRAPH_SPEC_BYTES, MODEL_PREFIX "%s",
	    typed) == 0 && graph_add(&named, spec, place->node, diagnostic,
	    sizeof(diagnostic)) == 0 && graph_is_model(named.curves) &&
	    catalogue_has_model(place,
	    series_traffic_model(named.curves->object)) ? spec : typed;
}

/* A model's metrics are computed from several files, or by other nodes. */
static void
print_model(struct graph_curve curve, FILE *stream)
{
	const struct graph_metric *first = graph_metric_step(curve.object, "",
	    0), *metric = first;
	char spec[GRAPH_SPEC_BYTES];

	do {
		str_set(curve.metric, sizeof(curve.metric), metric->name);
		graph_spec(&curve, spec);
		fprintf(stream, "%s\n", spec);
		metric = graph_metric_step(curve.object, metric->name, 1);
	} while (metric != first);
}

static void
print_entry(const struct catalogue_entry *entry, FILE *stream)
{
	static char names[SERIES_SOURCES_MAX][SERIES_NAME_BYTES];
	struct graph_curve curve = entry->curve;
	struct series_header header;
	char spec[GRAPH_SPEC_BYTES];
	size_t count = 0;

	if (series_header_read(entry->path, &header) != 0)
		return;
	if (header.source_count <= SERIES_SOURCES_MAX) {
		count = header.source_count;
		series_header_names(&header, names);
	}
	for (size_t i = 0; i < count; i++) {
		if (!graph_metric_applies(curve.object, names[i]))
			continue;
		str_set(curve.metric, sizeof(curve.metric), names[i]);
		graph_spec(&curve, spec);
		fprintf(stream, "%s\n", spec);
	}
	series_header_free(&header);
}

int
catalogue_print(const struct graph_place *place, FILE *stream)
{
	struct catalogue catalogue;
	char path[PATH_MAX + 8];

	str_setf(path, sizeof(path), "%s/rrd", place->directory);
	if (access(path, R_OK) != 0) {
		place_report_error(path, -errno);
		return GRAPH_EXIT_NONE;
	}
	catalogue = catalogue_read(place);
	for (size_t i = 0; i < catalogue.count; i++)
		if (graph_is_model(&catalogue.entries[i].curve))
			print_model(catalogue.entries[i].curve, stream);
		else
			print_entry(&catalogue.entries[i], stream);
	free(catalogue.entries);
	return 0;
}

/* Compare two names, of which either may also lack an ending such as a tag. */
static unsigned int
score_name(const char *typed, const char *known)
{
	char untagged[GRAPH_SPEC_BYTES];

	if (strcmp(typed, known) == 0)
		return 0;
	if (str_has_prefix(known, typed) || str_has_prefix(typed, known))
		return 2;
	str_clip(untagged, sizeof(untagged), known);
	if (strchr(typed, ':') == NULL)
		untagged[strcspn(untagged, ":")] = '\0';
	return spelling_distance(typed, untagged) <= 1 ? 1 :
	    spelling_typos(typed, untagged);
}

bool
catalogue_suggest(const struct graph_place *place,
    const struct graph_curve *curve, char spec[GRAPH_SPEC_BYTES])
{
	struct catalogue catalogue = catalogue_read(place);
	unsigned int best = SPELLING_UNLIKE, score;
	struct catalogue_entry typed = { .curve = *curve };
	struct graph_curve similar;

	/* A name that is known is not mistyped, although it has no history. */
	find_path(place, &typed);
	for (size_t i = 0; !has_path(&catalogue, typed.path) &&
	    i < catalogue.count; i++) {
		similar = catalogue.entries[i].curve;
		score = score_name(curve->object, similar.object);
		if (data_node(&place->data, curve->node) == NULL)
			score += score_name(curve->node, similar.node);
		else if (strcmp(curve->node, similar.node) != 0)
			continue;
		if (score >= best ||
		    !graph_metric_applies(similar.object, curve->metric))
			continue;
		best = score;
		str_set(similar.metric, sizeof(similar.metric), curve->metric);
		graph_spec(&similar, spec);
	}
	free(catalogue.entries);
	return best < SPELLING_UNLIKE;
}
