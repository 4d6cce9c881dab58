#include "schedule/slots.h"

#include <math.h>

#include "lib/util.h"
#include "schedule/limit.h"
#include "schedule/rules.h"

/* Growth after a prompt start, before and after queueing was first seen. */
#define GROWTH_FIRST	4
#define GROWTH		2
/* Consecutive requests that must queue before the limit falls. */
#define QUEUED_SAMPLES	3
/* A wait of this length inside the server only keeps it busy. */
#define BACKLOG_MS	1000.0f
/* A stream may also wait this multiple of its normal time to first token. */
#define FIRST_FACTOR	2
/* A batch may slow a response down by this factor without any queueing. */
#define BATCH_FACTOR	4
#define WEIGHT		0.2f	/* of the newest sample */
/* A server's counts vary between reports, so its limit is this much higher. */
#define REPORT_MARGIN	1.25f
#define REPORT_MS	1000
/* A limit that no request can confirm expires after this time. */
#define UNCONFIRMED_MS	60000
/*
 * A request is sent this long before a slot is free, or twice its overhead if
 * the server reports its times.  No backlog is needed if that is less than the
 * share IDLE_SHARE of a request's time in its slot.
 */
#define EARLY_MS	250.0f
#define IDLE_SHARE	0.1f
#define BACKLOG_MAX	32

void
slots_init(struct slots *slots)
{
	*slots = (struct slots){ .value = LIMIT_START, .opens_ms = INT64_MAX };
}

static uint16_t
round_limit(float limit)
{
	return (uint16_t)fminf(fmaxf(1, limit + 0.5f), LIMIT_MAX);
}

static void
saturate(struct slots *slots, uint16_t limit, int64_t now_ms)
{
	slots->value = limit;
	slots->saturated = true;
	slots->queued_ms = now_ms;
	slots->opens_ms = INT64_MAX;
}

void
slots_adopt(struct slots *slots, unsigned int limit, int64_t now_ms)
{
	saturate(slots, round_limit((float)limit), now_ms);
}

void
slots_open_at(struct slots *slots, int64_t then_ms)
{
	if (!slots->saturated)
		slots->opens_ms = MIN(then_ms, slots->opens_ms);
}

bool
slots_is_open(const struct slots *slots, int64_t now_ms)
{
	return now_ms >= slots->opens_ms;
}

float
slots_wait_ms(const struct slots *slots, unsigned int load)
{
	return fmaxf(0, (float)load + 1 - slots->running) * slots->place_ms;
}

static void
average(float *mean, float sample, float weight)
{
	*mean += (*mean == 0 ? 1 : weight) * (sample - *mean);
}

void
slots_set_known(struct slots *slots, unsigned int known)
{
	slots->known = (uint16_t)MIN(known, LIMIT_MAX);
	if (known > 0)
		slots->running = slots->known;
}

void
slots_known_ended(struct slots *slots, float interval_ms, float overhead_ms)
{
	/* The responses of one batch end together. */
	average(&slots->interval_ms, fmaxf(1, interval_ms),
	    WEIGHT / (float)slots->known);
	/* A longer time is a wait behind clients that bypass the router. */
	if (overhead_ms > 0)
		average(&slots->overhead_ms, fminf(overhead_ms, EARLY_MS),
		    WEIGHT);
}

unsigned int
slots_backlog(const struct slots *slots)
{
	float early_ms = slots->overhead_ms > 0 ? 2 * slots->overhead_ms :
	    EARLY_MS;

	if (slots->known == 0 || slots->interval_ms == 0 ||
	    early_ms < IDLE_SHARE * slots->interval_ms * (float)slots->known)
		return 0;
	return (unsigned int)fminf(fmaxf(1, early_ms / slots->interval_ms),
	    BACKLOG_MAX);
}

/* Record that the server queued a request, and would be busy at this limit. */
static void
record_queued(struct slots *slots, float limit, int64_t now_ms)
{
	uint16_t allowed = round_limit(limit);

	slots->queued_ms = now_ms;
	slots->value = MAX(allowed, slots->value);
	slots->allowed = slots->queued == 0 ? allowed :
	    MAX(allowed, slots->allowed);
	if (++slots->queued < QUEUED_SAMPLES)
		return;
	slots->queued = 0;
	saturate(slots, slots->allowed, now_ms);
}

/* Record that the server started a request promptly at this load. */
static void
record_prompt_start(struct slots *slots, unsigned int load, float growth)
{
	slots->queued = 0;
	/* Below a known limit, a prompt start is no news. */
	if (!slots->saturated || load >= slots->value)
		slots->value = MAX(round_limit(growth * (float)load),
		    slots->value);
}

/*
 * Record that a request waited wait_ms in the server, where allowed_ms would
 * have been harmless.  The backlog ahead of it is scaled to that time.
 */
static void
record_wait(struct slots *slots, unsigned int load, float running,
    float wait_ms, float allowed_ms, int64_t now_ms)
{
	float backlog = fmaxf(0, (float)load - running);
	float growth = slots->saturated ? GROWTH : GROWTH_FIRST;

	if (wait_ms > allowed_ms && backlog >= 0.5f) {
		slots->running = roundf(running);
		average(&slots->place_ms, wait_ms / fmaxf(1, backlog), WEIGHT);
	} else if (wait_ms <= allowed_ms && running > slots->running)
		slots->running = roundf(running);
	if (wait_ms > allowed_ms) {
		record_queued(slots, running + 1 +
		    backlog * allowed_ms / wait_ms, now_ms);
		return;
	}
	if (wait_ms * growth > allowed_ms)
		growth = allowed_ms / wait_ms;
	record_prompt_start(slots, load, growth);
}

void
slots_streams_run(struct slots *slots, unsigned int streams)
{
	slots->most_streams = (uint16_t)MAX(streams, slots->most_streams);
	if (streams >= slots->value)
		record_prompt_start(slots, streams, GROWTH);
}

void
slots_stream_began(struct slots *slots, const struct slots_stream *stream,
    int64_t now_ms)
{
	float first_ms = fmaxf(1, stream->first_ms);
	float normal_ms = stream->normal_ms;

	slots->most_streams = (uint16_t)MAX(stream->streams,
	    slots->most_streams);
	/* Nothing shows how many of the non-streaming requests run. */
	if (stream->non_streaming > stream->streams + LIMIT_START)
		return;
	/* A stream that runs beside all earlier requests needed no slot. */
	if (stream->load <= stream->streams)
		normal_ms = fmaxf(first_ms, normal_ms);
	/* A wait that is too short to lower the limit still shows one slot. */
	if (slots->most_streams == 1 && stream->load > 1 &&
	    stream->non_streaming == 0 && slots->place_ms == 0 &&
	    first_ms - normal_ms > SLOTS_LONG_WAIT_MS &&
	    rule_is_on(RULE_SHORT_WAITS)) {
		slots->running = 1;
		slots->place_ms = (first_ms - normal_ms) /
		    (float)(stream->load - 1);
	}
	record_wait(slots, stream->load,
	    (float)(stream->streams + stream->non_streaming),
	    first_ms - normal_ms, BACKLOG_MS + FIRST_FACTOR * normal_ms,
	    now_ms);
}

void
slots_response_ended(struct slots *slots, const struct slots_response *response,
    int64_t now_ms)
{
	float service_ms = response->service_ms, least = 1;
	float weight = fminf(WEIGHT, 1 / (float)response->load);

	if (service_ms == 0 && response->alone_ms == 0) {
		if (slots->saturated && response->load >= slots->value &&
		    now_ms - slots->queued_ms > UNCONFIRMED_MS &&
		    rule_is_on(RULE_UNCONFIRMED))
			slots->saturated = false;
		return;
	}
	/* While responses arrive, they raise the limit or show a queue. */
	if (!slots_is_open(slots, now_ms) && rule_is_on(RULE_AWAIT_EVIDENCE))
		slots->opens_ms = INT64_MAX;
	if (service_ms == 0) {
		service_ms = BATCH_FACTOR * response->alone_ms;
		least = BATCH_FACTOR - 1;
	}
	service_ms = fminf(service_ms, response->took_ms);
	average(&slots->service_ms, service_ms, weight);
	average(&slots->share_ms, fmaxf(0.01f, response->share_ms), weight);
	/* By Little's law, this ratio is the number of running requests. */
	record_wait(slots, response->load,
	    fmaxf(least, slots->service_ms / slots->share_ms),
	    response->took_ms - service_ms, BACKLOG_MS, now_ms);
}

void
slots_reported(struct slots *slots, unsigned int load, unsigned int running,
    unsigned int waiting, float mean_ms, int64_t now_ms)
{
	/* After a burst, mean_ms does not yet include the wait for a slot. */
	float served = (float)MIN(load, 2 * running);
	float backlog = mean_ms > 0 ? served * BACKLOG_MS / mean_ms : 0;

	if (now_ms - slots->reported_ms < REPORT_MS ||
	    !rule_is_on(RULE_REPORTED_QUEUE))
		return;
	slots->reported_ms = now_ms;
	/* Requests that the server has not counted may be in other stages. */
	if (waiting > 0 && running > 0 && 2 * waiting + running >= load)
		record_queued(slots, REPORT_MARGIN * (float)running + 2 +
		    backlog, now_ms);
	else if (waiting == 0 && running > 0)
		record_prompt_start(slots, slots->saturated ? load : running,
		    GROWTH);
}
