/* Prints the period that can be replayed, and the flight logs that cover it. */
#include <math.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "text/value.h"

#define TEXT_BYTES	64

/* Format the time from a log's first record until the response was made. */
static const char *
format_period(char text[TEXT_BYTES], const json_t *response, const json_t *log)
{
	json_int_t start_ns = json_get_integer(log, "replay_start_ns");
	double seconds = (double)(json_get_integer(response, "time_ns") -
	    start_ns) / 1e9;

	if (start_ns == 0)
		return "-";
	if (seconds >= 3600)
		return value_format_real(text, TEXT_BYTES, seconds,
		    UNIT_seconds, STYLE_DAYS);
	str_fmt(text, TEXT_BYTES, "%.0f min", ceil(fmax(seconds, 0) / 60));
	return text;
}

void
list_store(FILE *stream, const json_t *response)
{
	json_t *logs = json_deep_copy(json_object_get(response, "logs")), *log;
	char text[TEXT_BYTES];
	size_t i;

	if (json_get_integer(response, "replay_start_ns") == 0)
		fputs("nothing can be replayed\n\n", stream);
	else
		fprintf(stream, "replay covers the last %s\n\n",
		    format_period(text, response, response));
	json_array_foreach(logs, i, log) {
		const json_t *bytes = json_object_get(log, "flight_bytes");

		json_object_set_new(log, "period",
		    json_string(format_period(text, response, log)));
		if (bytes != NULL)
			json_object_set_new(log, "size", json_string(
			    value_format_real(text, sizeof(text),
			    json_number_value(bytes), UNIT_bytes, STYLE_LONG)));
	}
	list_rows(stream, &columns_flight_logs, logs, "no flight log");
	json_decref(logs);
}
