#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/grant.h"
#include "process/log.h"
#include "replica/model_name.h"
#include "router/engine/router.h"
#include "router/report/publish.h"
#include "router/routing_table.h"

#define ATTEMPTS	4
#define ROUTES_MAX	1000

static const char first[] = "router.", last[] = ".seg";

void
old_process_begin(struct old_router *old_router, struct router *router)
{
	static const uint32_t rows[DROVER_TABLES] = {
		[DROVER_TABLE_ROUTE] = ROUTES_MAX
	};
	char path[sizeof(old_router->path)];
	int error;

	old_router->router = router;
	old_router->published = 0;
	(void)grant_segment(router->options.runtime_directory, path,
	    sizeof(path));
	str_setf(old_router->path, sizeof(old_router->path), "%.*s.%ld%s",
	    (int)(strlen(path) - strlen(last)), path, (long)getpid(), last);
	error = publish_create(&old_router->writer, old_router->path, 0, rows);
	if (error != 0)
		log_warnx("cannot create %s: %s", old_router->path,
		    strerror(-error));
	old_process_report(old_router);
}

void
old_process_report(struct old_router *old_router)
{
	struct dispatch *dispatch = &old_router->router->dispatch;
	struct drover_route_row row;
	struct schedule_route route;
	uint32_t count = 0, slot;
	size_t i;

	if (old_router->writer == NULL)
		return;
	for (i = 0; count < ROUTES_MAX && DISPATCH_LOCKED(dispatch,
	    schedule_route(dispatch->schedule, i, &route, dispatch_now_ms()));
	    i++) {
		if (route.in_flight == 0)
			continue;
		memset(&row, 0, sizeof(row));
		str_set(row.model, sizeof(row.model), route.model);
		str_set(row.backend, sizeof(row.backend), route.backend);
		row.in_flight = route.in_flight;
		(void)segment_put(old_router->writer, DROVER_TABLE_ROUTE,
		    count++, &row);
	}
	for (slot = count; slot < old_router->published; slot++)
		(void)segment_remove(old_router->writer, DROVER_TABLE_ROUTE,
		    slot);
	old_router->published = count;
	if (segment_publish(old_router->writer) != 0)
		segment_abandon(old_router->writer);
}

void
old_process_end(struct old_router *old_router)
{
	if (old_router->writer == NULL)
		return;
	segment_close(old_router->writer);
	old_router->writer = NULL;
	(void)unlink(old_router->path);
}

/* Append a consistent snapshot of the segment's routes. */
static void
read_routes(struct table_rows *routes, const struct drover_segment *segment)
{
	size_t attempt, before = routes->count;
	struct drover_snapshot snapshot;

	if (table_rows_bind(routes, segment, DROVER_TABLE_ROUTE) != 0)
		return;
	for (attempt = 0; attempt < ATTEMPTS; attempt++) {
		routes->count = before;
		if (drover_snapshot_begin(segment, &snapshot) == 0 &&
		    table_rows_add(routes, &snapshot, ROUTES_MAX) == 0 &&
		    drover_snapshot_valid(&snapshot))
			return;
	}
	routes->count = before;
}

static void
read_segment(struct table_rows *routes, const char *path, bool leaves)
{
	struct drover_segment *segment;
	enum drover_liveness life;

	if (drover_segment_attach(&segment, path) != 0)
		return;
	life = drover_segment_liveness(segment, 0);
	if (life == DROVER_WRITER_ALIVE || life == DROVER_WRITER_HUNG)
		read_routes(routes, segment);
	else if (leaves && life == DROVER_WRITER_DEAD)
		/* The router was killed and could not remove the file. */
		(void)unlink(path);
	drover_segment_detach(segment);
}

static bool
routes_differ(const struct table_rows *routes, const struct table_rows *before)
{
	const struct drover_route_row *now, *then;
	size_t i;

	if (routes->count != before->count)
		return true;
	for (i = 0; (now = table_rows_at(routes, i)) != NULL; i++) {
		then = table_rows_at(before, i);
		if (now->in_flight != then->in_flight ||
		    strcmp(now->backend, then->backend) != 0 ||
		    !model_name_identical(now->model, then->model))
			return true;
	}
	return false;
}

bool
old_processes_poll(struct table_rows *routes, const char *runtime_directory,
    bool begins)
{
	struct table_rows now = { 0 };
	char path[PATH_MAX], file[PATH_MAX];
	const struct dirent *entry;
	DIR *directory;
	bool changed;

	(void)grant_segment(runtime_directory, path, sizeof(path));
	if (begins)
		read_segment(&now, path, false);
	*strrchr(path, '/') = '\0';
	directory = opendir(path);
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (!str_has_prefix(entry->d_name, first) ||
		    strspn(entry->d_name + strlen(first), "0123456789") == 0)
			continue;
		if (str_build(file, sizeof(file), "%s/%s", path,
		    entry->d_name) == 0)
			read_segment(&now, file, true);
	}
	if (directory != NULL)
		closedir(directory);
	changed = routes_differ(&now, routes);
	table_rows_free(routes);
	*routes = now;
	return changed;
}

unsigned int
old_processes_in_flight(const struct table_rows *routes,
    const char *backend, const char *model)
{
	const struct drover_route_row *route;
	double count = 0;
	size_t i;

	for (i = 0; (route = table_rows_at(routes, i)) != NULL; i++)
		if (route->in_flight > 0 &&
		    strcmp(route->backend, backend) == 0 &&
		    model_name_same(route->model, model))
			count += route->in_flight;
	return (unsigned int)count;
}
