#include "store/series_rrd.h"

#include <rrd.h>

#include "lib/str.h"

#define TUNE_WORDS_MAX	2

static int
tune_rrd(const struct series_rrd_call *call)
{
	const char *words[2 + TUNE_WORDS_MAX + 1] = { "tune", call->path };
	size_t i;

	for (i = 0; i < call->count && i < TUNE_WORDS_MAX; i++)
		words[2 + i] = call->words[i];
	/* The vector is char ** before rrdtool 1.9, and const char ** since. */
	return rrd_tune(2 + (int)i, (void *)words);
}

bool
series_rrd(const struct series_rrd_call *call,
    char diagnostic[SERIES_DIAGNOSTIC_BYTES])
{
	int result;

	if (call->verb == SERIES_RRD_CREATE)
		result = rrd_create_r(call->path, call->step_s,
		    (time_t)call->start_s, (int)call->count, call->words);
	else if (call->verb == SERIES_RRD_TUNE)
		result = tune_rrd(call);
	else
		result = rrd_updatex_r(call->path, NULL, RRD_SKIP_PAST_UPDATES,
		    (int)call->count, call->words);
	if (result == 0)
		return true;
	str_clip(diagnostic, SERIES_DIAGNOSTIC_BYTES, rrd_get_error());
	rrd_clear_error();
	return false;
}
