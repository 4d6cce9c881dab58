#include "lib/time_scale.h"

#ifdef DROVER_TESTS
#include <err.h>
#include <stdlib.h>
#include <sysexits.h>

static long scale = 1;

static void __attribute__((constructor))
read_scale(void)
{
	const char *text = secure_getenv("DROVER_TEST_TIME_SCALE");
	char *end;

	if (text == NULL)
		return;
	scale = strtol(text, &end, 10);
	if (*end != '\0' || scale < 1 || scale > TIME_SCALE_MAX)
		errx(EX_USAGE, "invalid DROVER_TEST_TIME_SCALE \"%s\": "
		    "expected a whole number from 1 to %d", text,
		    TIME_SCALE_MAX);
}
#else
static const long scale = 1;
#endif

int64_t
policy_time(int64_t duration)
{
	return duration / scale + (duration % scale > 0);
}
