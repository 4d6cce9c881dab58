#include "core/sample/direct_streams.h"

#include <math.h>

#include "core/publish/row_text.h"
#include "lib/util.h"

/* Tokens that waited longer would make an idle server look busy. */
#define BACKLOG_S	30
/* Forget a request after this long without a report of its progress or end. */
#define END_MS		60000

struct direct_stream *
direct_streams_open(struct direct_streams *streams, const char *backend,
    int64_t id, int64_t now_ms)
{
	struct direct_stream *stream = streams->list, *unused = NULL;

	for (size_t i = 0; i < DIRECT_STREAMS_MAX; i++, stream++)
		if (stream->seen_ms == 0) {
			unused = stream;
		} else if (id != 0 && stream->id == id &&
		    strcmp(stream->backend, backend) == 0) {
			stream->seen_ms = now_ms;
			return stream;
		}
	if (unused == NULL)
		return NULL;
	*unused = (struct direct_stream){ .id = id, .seen_ms = MAX(now_ms, 1) };
	COPY(unused->backend, backend);
	return unused;
}

static double
get_speed(const struct request_report *report)
{
	double ms = report->generation_ms > 0 ? report->generation_ms :
	    report->duration_ms;

	if (report->speed > 0)
		return report->speed;
	return ms > 0 ? MS_PER_S * report->output_tokens / ms : INFINITY;
}

double
direct_stream_add(struct direct_stream *stream,
    const struct request_report *report, const char *model)
{
	double tokens = fmax(report->output_tokens - stream->reported, 0);

	stream->reported += tokens;
	if (report->stage == REQUEST_ENDED)
		stream->id = 0;
	if (model[0] == '\0' || stream->accepted == stream->reported)
		return tokens;
	model_name_shorten(stream->model, model);
	stream->accepted = stream->reported;
	stream->speed = fmax(get_speed(report),
	    (stream->accepted - stream->released) / BACKLOG_S);
	return tokens;
}

void
direct_streams_release(struct direct_streams *streams, struct tally *tally,
    int64_t elapsed_ms, int64_t now_ms)
{
	struct direct_stream *stream = streams->list;
	struct tally_counts work = { 0 };
	double due;

	for (size_t i = 0; i < DIRECT_STREAMS_MAX; i++, stream++) {
		if (stream->seen_ms == 0)
			continue;
		/* The counter receives only whole tokens. */
		due = fmin(stream->accepted, stream->released +
		    stream->speed * (double)elapsed_ms / MS_PER_S);
		work.tokens = floor(due) - floor(stream->released);
		stream->released = due;
		if (work.tokens > 0)
			tally_add(tally, stream->model, &work, now_ms);
		if (stream->released == stream->accepted &&
		    (stream->id == 0 || now_ms - stream->seen_ms >= END_MS))
			stream->seen_ms = 0;
	}
}
