/*
 * Encode requests as spans and events as log records, in the JSON form of OTLP
 * (https://opentelemetry.io/docs/specs/otlp/).  Attribute names follow the
 * OpenTelemetry semantic conventions.  Does no I/O.
 */
#ifndef DROVER_EXPORTER_ENCODE_H
#define DROVER_EXPORTER_ENCODE_H

#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#include "lib/json_writer.h"

enum telemetry_signal {
	TELEMETRY_TRACES,
	TELEMETRY_LOGS,
	TELEMETRY_SIGNALS
};

/* Describes the node that sends the telemetry. */
struct telemetry_source {
	char		 node[64];
	char		 host[65];
	char		 address[128];	/* router's address, or "" */
	unsigned int	 port;
	const char	*scheme;	/* http or https */
};

/* Return the operation name for an inference path of endpoints.def, or NULL. */
const char *encode_operation(const char *path);

/*
 * Append the span for an access log line, and set *ended_ns to its UNIX end
 * time.  Returns -ECANCELED if the trace is not sampled, or -EINVAL if the
 * line is invalid.  Nothing is appended in either case.
 */
int	encode_request(struct json_writer *text, const char *line,
	    size_t length, const struct telemetry_source *source,
	    int64_t *ended_ns);
void	encode_event(struct json_writer *text,
	    const struct drover_event *event);

/* Append the envelope that surrounds a comma-separated list of records. */
void	encode_begin(struct json_writer *text, enum telemetry_signal signal,
	    const struct telemetry_source *source);
void	encode_end(struct json_writer *text);

#endif
