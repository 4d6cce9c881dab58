/* Find the time from which the RRD files on disk are missing data. */
#include <dirent.h>
#include <stdio.h>
#include <string.h>

#include "store/series_header.h"
#include "lib/str.h"
#include "store/series_parts.h"

/* A file that is more out of date than this belongs to a removed device. */
#define STALE_S		86400

/* Return the oldest last-update time in a directory, ignoring stale files. */
static int64_t
oldest_end(const char *directory, int64_t now, int64_t oldest)
{
	struct series_header header;
	struct dirent *entry;
	char path[PATH_MAX];
	DIR *opened = opendir(directory);

	while (opened != NULL && (entry = readdir(opened)) != NULL) {
		if (!str_has_suffix(entry->d_name, ".rrd") &&
		    !str_has_suffix(entry->d_name, ".rrd.undo"))
			continue;
		if ((size_t)snprintf(path, sizeof(path), "%s/%s", directory,
		    entry->d_name) >= sizeof(path))
			continue;
		/* A rollback changes the time of the last update. */
		if (str_has_suffix(path, ".undo"))
			path[strlen(path) - strlen(".undo")] = '\0';
		(void)series_header_undo(path);
		if (series_header_read(path, &header) != 0)
			continue;
		if (header.last > now - STALE_S &&
		    (oldest == 0 || header.last < oldest))
			oldest = header.last;
		series_header_free(&header);
	}
	if (opened != NULL)
		closedir(opened);
	return oldest;
}

int64_t
series_since(struct series_set *set)
{
	DIR *opened = opendir(set->directory);
	int64_t oldest = 0, now = series_now_s(set);
	struct dirent *entry;
	char path[PATH_MAX];

	while (opened != NULL && (entry = readdir(opened)) != NULL) {
		if (entry->d_name[0] == '.')
			continue;
		snprintf(path, sizeof(path), "%s/%s", set->directory,
		    entry->d_name);
		oldest = oldest_end(path, now, oldest);
	}
	if (opened != NULL)
		closedir(opened);
	/* Start earlier, because computing a rate needs the previous step. */
	return oldest == 0 ? 0 : (oldest - 120) * NS_PER_S;
}
