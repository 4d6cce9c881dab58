#include "effector/tuned.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/file.h"
#include "lib/hash.h"
#include "lib/str.h"

void
tuned_read(struct tuned *tuned, const char *directory,
    const struct config_backend_entry *backend)
{
	char path[PATH_MAX], what[16], text[32];
	struct knob_setting setting;
	bool counts = false;
	FILE *stream;

	memset(tuned, 0, sizeof(*tuned));
	str_setf(path, sizeof(path), "%s/%s", directory, backend->name);
	stream = fopen(path, "re");
	if (stream == NULL)
		return;
	while (fscanf(stream, "%15s %31s", what, text) == 2) {
		if (strcmp(what, "command") == 0)
			counts = strtoull(text, NULL, 16) ==
			    hash_string(HASH_START, backend->command);
		else if (!knob_read(&setting, text))
			continue;
		else if (strcmp(what, "runs") == 0)
			knob_set(&tuned->runs, &setting);
		else if (strcmp(what, "kept") == 0 && counts)
			tuned_keep(tuned, &setting);
	}
	fclose(stream);
}

static void
print(FILE *stream, const struct tuned *tuned, const char *command)
{
	char text[KNOB_SETTING_BYTES];
	size_t i;

	/* Store only a hash, because the command may contain a key. */
	fprintf(stream, "command %016" PRIx64 "\n",
	    hash_string(HASH_START, command));
	for (i = 0; i < tuned->count; i++) {
		knob_write(&tuned->retained[i], text);
		fprintf(stream, "kept %s\n", text);
	}
	for (i = 0; i < KNOBS; i++)
		if (tuned->runs.of[i][0] != '\0')
			fprintf(stream, "runs %s=%s\n", knobs[i].name,
			    tuned->runs.of[i]);
}

int
tuned_write(const struct tuned *tuned, const char *directory,
    const struct config_backend_entry *backend)
{
	char path[PATH_MAX], *text = NULL;
	size_t length = 0;
	FILE *stream = open_memstream(&text, &length);
	int error;

	if (stream == NULL)
		return -errno;
	print(stream, tuned, backend->command);
	str_setf(path, sizeof(path), "%s/%s", directory, backend->name);
	/* The core may run as another user and must be able to read it. */
	error = fclose(stream) != 0 || chmod(directory, 0755) != 0 ? -errno :
	    file_replace(path, 0644,
	    &(struct file_piece){ text, length }, 1, FILE_SHARED);
	free(text);
	return error;
}

void
tuned_forget(struct tuned *tuned, const struct knob_setting *setting)
{
	size_t count = 0, i;

	for (i = 0; i < tuned->count; i++)
		if (tuned->retained[i].knob != setting->knob ||
		    strcmp(tuned->retained[i].value, setting->value) != 0)
			tuned->retained[count++] = tuned->retained[i];
	tuned->count = count;
}

void
tuned_keep(struct tuned *tuned, const struct knob_setting *setting)
{
	tuned_forget(tuned, setting);
	if (tuned->count < TUNED_MAX)
		tuned->retained[tuned->count++] = *setting;
}

void
tuned_values(const struct tuned *tuned,
    const struct config_backend_entry *backend, struct knob_values *values)
{
	size_t i;

	for (i = 0; i < tuned->count; i++)
		if (knob_is_tuned(tuned->retained[i].knob, backend))
			knob_set(values, &tuned->retained[i]);
}
