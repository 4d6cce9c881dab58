#include "store/flight_check.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>

#include "store/flight_map.h"

/*
 * Return the next file to check, or NULL.  The newest is still being written.
 */
static const struct flight_file *
choose_file(const struct flight_check *check, const struct flight_files *files)
{
	size_t i = files->count < 2 ? 0 : files->count - 1;

	while (i > 0 && check->next != 0 &&
	    files->files[i - 1].sequence >= check->next)
		i--;
	if (i == 0 && files->count >= 2)
		i = files->count - 1;
	return i == 0 ? NULL : &files->files[i - 1];
}

static bool
is_known(const struct flight_check *check, uint64_t sequence)
{
	size_t i;

	for (i = 0; i < FLIGHT_CHECK_FOUND; i++)
		if (check->found[i] == sequence)
			return true;
	return false;
}

/* Return 1 if the file is corrupt, 0 if it is valid, or a negative errno. */
static int
check_file(const char *path)
{
	const struct flight_record *record;
	struct flight_map map;
	size_t offset;
	int error = flight_map_open(&map, path, NULL);

	if (error != 0)
		return error == -EBADMSG ? 1 : error;
	for (offset = map.first; offset < map.length;
	    offset += record->bytes) {
		record = flight_map_record(&map, offset);
		if (record == NULL)
			break;
	}
	error = offset < map.length;
	flight_map_close(&map);
	return error;
}

int
flight_check_next(struct flight_check *check, const char *directory,
    char name[FLIGHT_NAME_BYTES])
{
	const struct flight_file *file;
	struct flight_files files;
	char path[PATH_MAX];
	int result = flight_files_list(&files, directory);

	if (result != 0)
		return result;
	file = choose_file(check, &files);
	if (file != NULL) {
		flight_file_name(file, name);
		check->next = file->sequence;
		result = (size_t)snprintf(path, sizeof(path), "%s/%s",
		    directory, name) < sizeof(path) ? check_file(path) :
		    -ENAMETOOLONG;
	}
	if (result == 1 && is_known(check, file->sequence))
		result = 0;
	if (result == 1)
		check->found[check->found_count++ % FLIGHT_CHECK_FOUND] =
		    file->sequence;
	flight_files_free(&files);
	return result;
}
