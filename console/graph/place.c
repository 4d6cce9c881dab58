#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "data/fetch.h"
#include "data/source.h"
#include "drovergraph.h"
#include "lib/str.h"
#include "shm/place.h"
#include "store/series_header.h"

static int
is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

/* Errors are ignored, because history can be read while droverd is stopped. */
static void
read_model(struct graph_place *place, const char *wanted)
{
	struct ui_source source;

	source_open(&source, wanted);
	(void)source_refresh(&source, &place->model);
	source_close(&source);
}

/*
 * If no node was given, use the first one in the node table, or else the first
 * one that has recorded history.
 */
static void
find_node(struct graph_place *place)
{
	const struct drover_node_row *node = model_next(&place->model,
	    DROVER_TABLE_NODE, NULL);
	char path[PATH_MAX + 8];
	struct dirent **entries;
	int count, i;

	if (place->node[0] == '\0' && node != NULL)
		str_copy(place->node, sizeof(place->node), node->name);
	snprintf(path, sizeof(path), "%s/rrd", place->directory);
	count = scandir(path, &entries, is_visible, alphasort);
	for (i = 0; i < count; i++) {
		if (place->node[0] == '\0' &&
		    strcmp(entries[i]->d_name, TRAFFIC_NODE) != 0)
			snprintf(place->node, sizeof(place->node), "%.63s",
			    entries[i]->d_name);
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
}

static bool
is_known(const struct graph_place *place)
{
	char path[PATH_MAX + 80];

	snprintf(path, sizeof(path), "%s/rrd/%s", place->directory,
	    place->node);
	return model_node(&place->model, place->node) != NULL ||
	    access(path, F_OK) == 0;
}

int
graph_place_open(struct graph_place *place, const char *wanted,
    const char *node)
{
	char path[PATH_MAX], *slash;
	int error;

	memset(place, 0, sizeof(*place));
	error = model_init(&place->model);
	if (error != 0) {
		fputs("drovergraph: out of memory\n", stderr);
		return GRAPH_EXIT_OUTPUT;
	}
	error = segment_place(wanted, "core", path, sizeof(path));
	slash = strrchr(path, '/');
	if ((error != 0 && error != -ENOENT) || slash == NULL) {
		fprintf(stderr,
		    "drovergraph: cannot find the droverd directory: %s\n",
		    strerror(-error));
		return GRAPH_EXIT_NONE;
	}
	*slash = '\0';
	str_copy(place->directory, sizeof(place->directory), path);
	read_model(place, wanted);
	if (node != NULL)
		snprintf(place->node, sizeof(place->node), "%.63s", node);
	find_node(place);
	if (place->node[0] != '\0' && (node == NULL || is_known(place)))
		return 0;
	if (node != NULL) {
		fprintf(stderr, "drovergraph: no history for node \"%s\"; use "
		    "-l to list the recorded nodes\n", place->node);
		return GRAPH_EXIT_NONE;
	}
	fprintf(stderr,
	    "drovergraph: no running droverd and no history found in \"%s\"\n",
	    place->directory);
	return GRAPH_EXIT_NONE;
}

void
place_load(const struct graph_place *place, struct graph *graph)
{
	const struct client_place socket = { .directory = place->directory };
	struct fetch fetch = { .asker = NULL };

	str_copy(fetch.directory, sizeof(fetch.directory), place->directory);
	fetch_start(&fetch, graph, &place->model, &socket);
	fetch_apply(&fetch, graph, true);
	fetch_close(&fetch);
}

static void
list_file(const char *path, const char *node, const char *name, FILE *stream)
{
	static char names[SERIES_SOURCES_MAX][SERIES_NAME_BYTES];
	struct series_header header;
	size_t length = strlen(name), i;

	if (length < 5 || !str_has_suffix(name, ".rrd") ||
	    series_header_read(path, &header) != 0)
		return;
	if (header.source_count <= SERIES_SOURCES_MAX) {
		series_header_names(&header, names);
		fprintf(stream, "%s %.*s", node, (int)length - 4, name);
		for (i = 0; i < header.source_count; i++)
			if (strncmp(names[i], "spare", 5) != 0)
				fprintf(stream, " %s", names[i]);
		fputc('\n', stream);
	}
	series_header_free(&header);
}

static void
list_node(const char *directory, const char *node, FILE *stream)
{
	char path[2 * PATH_MAX];
	struct dirent **entries;
	int count, i;

	count = scandir(directory, &entries, is_visible, alphasort);
	for (i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s/%s", directory,
		    entries[i]->d_name);
		list_file(path, node, entries[i]->d_name, stream);
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
}

int
place_list(const struct graph_place *place, FILE *stream)
{
	char path[PATH_MAX + 8], node[PATH_MAX + 270];
	struct dirent **entries;
	int count, i;

	snprintf(path, sizeof(path), "%s/rrd", place->directory);
	count = scandir(path, &entries, is_visible, alphasort);
	if (count < 0) {
		fprintf(stderr,
		    "drovergraph: cannot read directory \"%s\": %s\n", path,
		    strerror(errno));
		return GRAPH_EXIT_NONE;
	}
	for (i = 0; i < count; i++) {
		snprintf(node, sizeof(node), "%s/%s", path, entries[i]->d_name);
		list_node(node, entries[i]->d_name, stream);
		free(entries[i]);
	}
	free(entries);
	return 0;
}
