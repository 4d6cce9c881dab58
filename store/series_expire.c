/*
 * Deletes the series of network interfaces that have been removed.  Container
 * engines give each bridge a new name, so these would accumulate without limit.
 */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "lib/util.h"
#include "store/series_header.h"
#include "store/series_parts.h"

#define KEEP_S		(7 * 86400)
#define INTERVAL_S	3600

static void
forget_series(struct series_set *set, int64_t oldest_s)
{
	size_t count = 0;

	for (size_t i = 0; i < set->count; i++) {
		struct series *series = set->series[i];

		if (str_has_prefix(strchr(series->key, '/'), "/nic/") &&
		    series->sampled_ns / NS_PER_S < oldest_s)
			series_free(series);
		else
			set->series[count++] = series;
	}
	set->count = count;
	set->next = 0;
}

static bool
is_recorded(const struct series_set *set, const char *file)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < set->count; i++)
		if (series_path_of(set, set->series[i], path) == 0 &&
		    strcmp(path, file) == 0)
			return true;
	return false;
}

static void
delete_files(const struct series_set *set, const char *directory,
    int64_t oldest_s)
{
	DIR *opened = opendir(directory);
	struct series_header header;
	const struct dirent *entry;
	char path[PATH_MAX];

	while (opened != NULL && (entry = readdir(opened)) != NULL) {
		if (!str_has_prefix(entry->d_name, "nic-") ||
		    !str_has_suffix(entry->d_name, ".rrd") ||
		    str_build(path, sizeof(path), "%s/%s", directory,
		    entry->d_name) != 0 || is_recorded(set, path) ||
		    series_header_read(path, &header) != 0)
			continue;
		if (header.last < oldest_s && unlink(path) == 0)
			(void)series_header_disarm(path);
		series_header_free(&header);
	}
	if (opened != NULL)
		closedir(opened);
}

/*
 * The first check waits for one interval, so that an interface that appears
 * late after a long shutdown keeps its history.
 */
void
series_expire(struct series_set *set, int64_t wall_ns)
{
	int64_t now_s = wall_ns / NS_PER_S;
	int64_t passed_s = now_s - set->expired_s;
	char path[PATH_MAX];

	if (passed_s >= 0 && passed_s < INTERVAL_S)
		return;
	set->expired_s = now_s;
	if (passed_s < 0 || passed_s >= 2 * (int64_t)INTERVAL_S ||
	    series_path(set->directory, set->node, "node", path,
	    sizeof(path)) != 0)
		return;
	*strrchr(path, '/') = '\0';
	forget_series(set, now_s - KEEP_S);
	delete_files(set, path, now_s - KEEP_S);
}
