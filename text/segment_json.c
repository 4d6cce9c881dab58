#include "text/segment_json.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "text/fault_text.h"
#include "text/figure.h"
#include "text/text.h"

/* Enough for a 1024-byte path in which every byte becomes U+FFFD. */
#define VALID_BYTES	3073

json_t *
segment_json_string(const char *text)
{
	json_t *made = json_string(text);
	char valid[VALID_BYTES];

	if (made != NULL)
		return made;
	text_valid(valid, sizeof(valid), text);
	return json_string(valid);
}

static json_t *
encode_hex(uint64_t value)
{
	char text[32];

	str_setf(text, sizeof(text), "%016" PRIx64, value);
	return json_string(text);
}

static json_t *
encode_time(int64_t time_ns)
{
	char text[FIGURE_BYTES];

	figure_time(text, time_ns);
	return strcmp(text, "-") == 0 ? json_null() : json_string(text);
}

int
segment_json_frame(const struct segment_json *segment, json_t *object)
{
	const struct drover_segment_info *info = &segment->info;
	json_t *frame = json_pack("{s:o, s:I, s:{s:o, s:I, s:o, s:o, s:I}, "
	    "s:{s:s, s:I, s:I, s:o, s:o}}",
	    "time", encode_time(segment->time_ns),
	    "time_ns", (json_int_t)segment->time_ns, "segment",
	    "path", segment_json_string(segment->path),
	    "version", (json_int_t)info->version,
	    "instance", encode_hex(info->instance),
	    "schema", encode_hex(info->schema_hash),
	    "size_bytes", (json_int_t)info->size_bytes, "writer",
	    "state", drover_liveness_name(segment->liveness),
	    "pid", (json_int_t)info->writer_pid,
	    "started_ns", (json_int_t)info->writer_started_ns,
	    "started", encode_time(info->writer_started_ns),
	    "silent_seconds", isfinite(segment->silent_seconds) ?
	    json_real(segment->silent_seconds) : json_null());
	int failed = frame == NULL ? -1 : json_object_update(object, frame);

	json_decref(frame);
	return failed == 0 ? 0 : -ENOMEM;
}

json_t *
segment_json_event(const struct drover_event *event)
{
	return json_pack("{s:I, s:o, s:I, s:s, s:o, s:o, s:o, s:o}",
	    "sequence", (json_int_t)event->sequence,
	    "time", encode_time(event->time_ns),
	    "time_ns", (json_int_t)event->time_ns,
	    "severity", severity_word(event->severity),
	    "node", segment_json_string(event->node),
	    "kind", segment_json_string(event->kind),
	    "object", segment_json_string(event->object),
	    "text", segment_json_string(event->text));
}
