#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "draw/grid.h"
#include "lib/output.h"
#include "text.h"

int
plain_write(const struct grid *grid, FILE *file)
{
	char *line = malloc(GRID_LINE_BYTES(grid->width) + 4);
	int blank = 0, y;

	if (line == NULL)
		return -ENOMEM;
	for (y = 0; y < grid->height; y++) {
		if (grid_line(grid, y, line,
		    GRID_LINE_BYTES(grid->width)) == 0) {
			blank++;
			continue;
		}
		for (; blank > 0; blank--)
			fputc('\n', file);
		fprintf(file, "%s\n", line);
	}
	free(line);
	return fflush(file) == 0 ? 0 : -errno;
}

static bool
was_printed(const struct plain *plain, uint64_t hash)
{
	int i;

	for (i = 0; i < plain->count; i++)
		if (plain->printed[i] == hash)
			return true;
	return false;
}

int
plain_write_changes(struct plain *plain, const struct grid *grid, FILE *file)
{
	char *line = malloc(GRID_LINE_BYTES(grid->width) + 4);
	uint64_t *now = calloc((size_t)grid->height + 1, sizeof(*now));
	int y;

	if (line == NULL || now == NULL) {
		free(line);
		free(now);
		return -ENOMEM;
	}
	for (y = 0; y < grid->height; y++) {
		if (grid_line(grid, y, line,
		    GRID_LINE_BYTES(grid->width)) > 0) {
			now[y] = text_hash(TEXT_HASH_START, line);
			if (!was_printed(plain, now[y]))
				fprintf(file, "%s\n", line);
		}
	}
	free(line);
	free(plain->printed);
	plain->printed = now;
	plain->count = grid->height;
	return fflush(file) == 0 ? 0 : -errno;
}

void
plain_release(struct plain *plain)
{
	free(plain->printed);
	memset(plain, 0, sizeof(*plain));
}

int
plain_dump(const struct grid *grid, const char *path)
{
	struct output output;
	int error = output_open(&output, path, 0666, OUTPUT_NEW);

	if (error != 0)
		return error;
	error = plain_write(grid, output.file);
	if (error == 0)
		return output_commit(&output);
	output_abort(&output);
	return error;
}
