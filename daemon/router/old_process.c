#include "lib/str.h"
#include "router/old_process.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "process/grant.h"
#include "process/log.h"
#include "router/engine/router.h"
#include "router/publish.h"

#define ATTEMPTS	4
#define ROUTES_MAX	1000

static const char first[] = "router.", last[] = ".seg";

void
old_process_begin(struct former *former, struct router *router)
{
	static const uint32_t rows[DROVER_TABLES] = {
		[DROVER_TABLE_ROUTE] = ROUTES_MAX
	};
	size_t length;
	int error;

	former->router = router;
	former->shown = 0;
	(void)grant_segment(router->options.runtime_directory, former->path,
	    sizeof(former->path));
	length = strlen(former->path) - strlen(last);
	snprintf(former->path + length, sizeof(former->path) - length,
	    ".%ld%s", (long)getpid(), last);
	error = publish_create(&former->writer, former->path, 0, rows);
	if (error != 0)
		log_warnx("cannot create %s: %s", former->path,
		    strerror(-error));
	old_process_report(former);
}

void
old_process_report(struct former *former)
{
	struct dispatch *dispatch = &former->router->dispatch;
	struct drover_route_row row;
	struct schedule_route route;
	uint32_t count = 0, slot;
	bool found = true;
	size_t i;

	if (former->writer == NULL)
		return;
	for (i = 0; found && count < ROUTES_MAX; i++) {
		uv_mutex_lock(&dispatch->mutex);
		found = schedule_route(dispatch->schedule, i, &route,
		    dispatch_now_ms());
		uv_mutex_unlock(&dispatch->mutex);
		if (!found || route.in_flight == 0)
			continue;
		memset(&row, 0, sizeof(row));
		snprintf(row.model, sizeof(row.model), "%.95s", route.model);
		str_copy(row.backend, sizeof(row.backend), route.backend);
		row.in_flight = route.in_flight;
		(void)segment_put(former->writer, DROVER_TABLE_ROUTE, count++,
		    &row);
	}
	for (slot = count; slot < former->shown; slot++)
		(void)segment_remove(former->writer, DROVER_TABLE_ROUTE,
		    slot);
	former->shown = count;
	if (segment_publish(former->writer) != 0)
		segment_abandon(former->writer);
}

void
old_process_end(struct former *former)
{
	if (former->writer == NULL)
		return;
	segment_close(former->writer);
	former->writer = NULL;
	(void)unlink(former->path);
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
read_segment(struct formers *formers, const char *path, bool leaves)
{
	struct drover_segment *segment;
	enum drover_liveness life;

	if (drover_segment_attach(&segment, path) != 0)
		return;
	life = drover_segment_liveness(segment, 0);
	if (life == DROVER_WRITER_ALIVE || life == DROVER_WRITER_HUNG)
		read_routes(&formers->routes, segment);
	else if (leaves && life == DROVER_WRITER_DEAD)
		/* The router was killed and could not remove the file. */
		(void)unlink(path);
	drover_segment_detach(segment);
}

static bool
routes_differ(const struct formers *formers, const struct formers *before)
{
	const struct drover_route_row *now, *then;
	size_t i;

	if (formers->routes.count != before->routes.count)
		return true;
	for (i = 0; (now = table_rows_at(&formers->routes, i)) != NULL; i++) {
		then = table_rows_at(&before->routes, i);
		if (now->in_flight != then->in_flight ||
		    strcmp(now->backend, then->backend) != 0 ||
		    strcmp(now->model, then->model) != 0)
			return true;
	}
	return false;
}

bool
old_processes_poll(struct formers *formers, const char *runtime_directory,
    bool begins)
{
	struct formers now = { 0 };
	char path[PATH_MAX], *name;
	const struct dirent *entry;
	DIR *directory;
	bool changed;

	(void)grant_segment(runtime_directory, path, sizeof(path));
	if (begins)
		read_segment(&now, path, false);
	name = strrchr(path, '/') + 1;
	name[-1] = '\0';
	directory = opendir(path);
	name[-1] = '/';
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (!str_has_prefix(entry->d_name, first) ||
		    strspn(entry->d_name + strlen(first), "0123456789") == 0)
			continue;
		str_copy(name, sizeof(path) - (size_t)(name - path),
		    entry->d_name);
		read_segment(&now, path, true);
	}
	if (directory != NULL)
		closedir(directory);
	changed = routes_differ(&now, formers);
	table_rows_free(&formers->routes);
	*formers = now;
	return changed;
}

bool
old_processes_forget(struct formers *formers)
{
	bool had = formers->routes.count > 0;

	formers->routes.count = 0;
	return had;
}

unsigned int
old_processes_in_flight(const struct formers *formers, const char *backend,
    const char *model)
{
	const struct drover_route_row *route;
	double count = 0;
	size_t i;

	for (i = 0; (route = table_rows_at(&formers->routes, i)) != NULL; i++)
		if (route->in_flight > 0 &&
		    strcmp(route->backend, backend) == 0 &&
		    strcmp(route->model, model) == 0)
			count += route->in_flight;
	return (unsigned int)count;
}
