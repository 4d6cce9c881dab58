/*
 * Fuzz the multipart form parser.  The model name that it finds must be the
 * complete value of one part.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "protocol/request_fields.h"

static void
require(int condition)
{
	if (!condition)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char value[SCHEDULE_MODEL_BYTES + 16];
	struct request_fields fields;
	const char *why = NULL;
	char *body;
	int length, status;

	/* Use an exact-size copy, so that ASan detects overruns. */
	body = malloc(size + (size == 0));
	require(body != NULL);
	if (size > 0)
		memcpy(body, data, size);
	status = multipart_read(&fields, "multipart/form-data; boundary=x",
	    body, size, &why);
	require(status == 0 || status == 400 || status == 404);
	require(status == 0 || why != NULL);
	length = snprintf(value, sizeof(value), "\r\n\r\n%s\r\n--x",
	    fields.model);
	require(fields.model[0] == '\0' ||
	    memmem(body, size, value, (size_t)length) != NULL);
	free(body);
	return 0;
}
