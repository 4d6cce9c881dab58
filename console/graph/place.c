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
#include "who_may.h"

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

bool
place_has_node(const struct graph_place *place, const char *node)
{
	char path[PATH_MAX + 80];

	if (data_node(&place->data, node) != NULL)
		return true;
	return node[strspn(node, ".")] != '\0' && strchr(node, '/') == NULL &&
	    str_build(path, sizeof(path), "%s/rrd/%s", place->directory,
	    node) == 0 && access(path, F_OK) == 0;
}

void
place_report_error(const char *path, int error)
{
	char who[WHO_MAY_BYTES];

	fprintf(stderr, "drovergraph: cannot read \"%s\": %s\n", path,
	    error == -EACCES ? who_may(path, who) : strerror(-error));
}

/* Report it if the user may not read this entry of the directory. */
static bool
report_denied(const struct graph_place *place, const char *name)
{
	char path[PATH_MAX + 16];

	str_setf(path, sizeof(path), "%s/%s", place->directory, name);
	if (access(path, R_OK) == 0 || errno != EACCES)
		return false;
	place_report_error(path, -EACCES);
	return true;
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
	if (error == -EACCES) {
		place_report_error(path, error);
		return GRAPH_EXIT_NONE;
	}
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
	if (place->node[0] != '\0' &&
	    (node == NULL || place_has_node(place, node)))
		return 0;
	if (report_denied(place, "core.seg") || report_denied(place, "rrd"))
		return GRAPH_EXIT_NONE;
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
