#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "data/fetch.h"
#include "data/source.h"
#include "drovergraph.h"
#include "lib/str.h"
#include "shm/place.h"

int
place_glob(const struct graph_place *place, const char *pattern, glob_t *found)
{
	char path[2 * PATH_MAX + 16], *at = path;

	for (const char *from = place->directory; *from != '\0'; from++) {
		if (strchr("*?[\\", *from) != NULL)
			*at++ = '\\';
		*at++ = *from;
	}
	str_setf(at, sizeof(path) - (size_t)(at - path), "/rrd/%s", pattern);
	return glob(path, 0, NULL, found);
}

/*
 * If no node was given, use the first one in the node table, or else the first
 * one that has recorded history.
 */
static void
find_node(struct graph_place *place)
{
	const struct drover_node_row *node = data_next(&place->data,
	    DROVER_TABLE_NODE, NULL);
	glob_t found = { 0 };

	/* The pattern excludes TRAFFIC_NODE. */
	if (node != NULL)
		str_set(place->node, sizeof(place->node), node->name);
	else if (place_glob(place, "[!@]*", &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			if (str_copy(place->node, sizeof(place->node),
			    strrchr(found.gl_pathv[i], '/') + 1) == 0)
				break;
	globfree(&found);
}

static bool
is_known(const struct graph_place *place)
{
	char path[PATH_MAX + 80];

	str_setf(path, sizeof(path), "%s/rrd/%s", place->directory,
	    place->node);
	return data_node(&place->data, place->node) != NULL ||
	    access(path, F_OK) == 0;
}

int
graph_place_open(struct graph_place *place, const char *wanted,
    const char *node)
{
	char path[PATH_MAX], *slash;
	struct ui_source source;
	int error;

	memset(place, 0, sizeof(*place));
	error = data_init(&place->data);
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
	str_set(place->directory, sizeof(place->directory), path);
	/* History can be read while droverd is stopped, so ignore errors. */
	source_open(&source, wanted);
	(void)source_refresh(&source, &place->data);
	source_close(&source);
	if (str_copy(place->node, sizeof(place->node), node) == 0 &&
	    place->node[0] == '\0')
		find_node(place);
	if (place->node[0] != '\0' && (node == NULL || is_known(place)))
		return 0;
	if (node != NULL) {
		fprintf(stderr, "drovergraph: no history for node \"%s\"; use "
		    "-l to list the recorded nodes\n", node);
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
	struct fetch fetch = { .async_client = NULL };
	struct catalogue catalogue = { .count = 0 };
	struct graph_curve *recorded;

	if (graph_split_name(graph) != NULL)
		catalogue = catalogue_read(place);
	fetch.recorded = recorded = calloc(catalogue.count + 1,
	    sizeof(*recorded));
	for (size_t i = 0; recorded != NULL && i < catalogue.count; i++)
		recorded[fetch.recorded_count++] = catalogue.entries[i].curve;
	str_set(fetch.directory, sizeof(fetch.directory), place->directory);
	fetch_start(&fetch, graph, &place->data, &socket);
	fetch_apply(&fetch, graph, true);
	fetch_close(&fetch);
	free(catalogue.entries);
	free(recorded);
}
