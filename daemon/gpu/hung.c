#include "gpu/hung.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/file.h"

#define FILE_NAME	"gpu.hung"

void
hung_read(struct hung *hung, const char *directory, int64_t now_ns)
{
	char path[PATH_MAX];
	FILE *file;

	memset(hung, 0, sizeof(*hung));
	snprintf(path, sizeof(path), "%s/" FILE_NAME, directory);
	file = fopen(path, "re");
	if (file == NULL)
		return;
	/* An expiry time too far in the future is from an earlier boot. */
	if (fscanf(file, "%" SCNx32 " %" SCNd64, &hung->gpus,
	    &hung->until_ns) != 2 || hung->until_ns <= now_ns ||
	    hung->until_ns - now_ns > HUNG_LEAVE_NS)
		memset(hung, 0, sizeof(*hung));
	fclose(file);
}

int
hung_add(const char *directory, int gpu, int64_t now_ns)
{
	char path[PATH_MAX], line[32];
	struct hung hung;

	hung_read(&hung, directory, now_ns);
	snprintf(path, sizeof(path), "%s/" FILE_NAME, directory);
	snprintf(line, sizeof(line), "%" PRIx32 " %" PRId64 "\n",
	    hung.gpus | UINT32_C(1) << gpu, now_ns + HUNG_LEAVE_NS);
	/* No sync is needed, because the file is meaningless after a reboot. */
	return file_replace(path, 0666,
	    &(struct file_piece){ line, strlen(line) }, 1, FILE_UNSYNCED);
}
