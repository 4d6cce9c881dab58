/*
 * Serializes a baseline, in little-endian order with IEEE 754 floats:
 *	"DRUS", version (4), metric count (4), object_fields,
 *	per metric: name length (1), name, counter (1), metric_fields,
 *	CRC-32 of all preceding bytes (4)
 *
 * Any change to the fields or their meaning requires a new VERSION.
 */
#include <errno.h>
#include <zlib.h>

#include "detect/anomaly/usual_parts.h"

#define MAGIC		0x53555244
#define VERSION		1
#define HEAD_BYTES	12
#define CRC_BYTES	4
#define LEVEL_MAX	(16.0 * VALUE_MAX)
#define COUNT_MAX	1e7

/* A saved field, whose width gives its type: uint8_t, float or int64_t. */
struct saved_field {
	size_t	offset, bytes, width;
	double	min, max;
};

#define FIELD(type, member, width, least, most)				\
	{ offsetof(struct type, member),				\
	    sizeof(((struct type *)0)->member), width, least, most }
#define TIME(member, most)	FIELD(usual, clock.member, 8, 0, (double)(most))
#define REAL(member, least, most)					\
	FIELD(usual_baseline, member, 4, least, most)
#define LEVEL(member)		REAL(member, -LEVEL_MAX, LEVEL_MAX)
#define BYTES(member)		FIELD(usual_baseline, member, 1, 0, UINT8_MAX)

static const struct saved_field object_fields[] = {
	TIME(last_ms, USUAL_TIME_MAX), TIME(interval_ms, DAY_MS),
	TIME(periods, USUAL_TIME_MAX), TIME(span_ms, INT64_MAX / 4),
	TIME(settling, USUAL_LEARN_PERIODS), TIME(unaged_ms, DAY_MS),
	TIME(phase_ms, WEEK_MS), TIME(rows, USUAL_TIME_MAX),
	FIELD(usual, judge.hours, 8, 0, (double)USUAL_TIME_MAX),
	FIELD(usual, judge.peaks, 4, 0, COUNT_MAX),
	FIELD(usual, judge.alarms, 4, 0, COUNT_MAX),
	FIELD(usual, judge.seldom, 4, 0, COUNT_MAX),
	FIELD(usual, judge.often, 4, 0, COUNT_MAX),
	{ 0 }
};

static const struct saved_field metric_fields[] = {
	REAL(periods, 0, COUNT_MAX), LEVEL(last), LEVEL(mean16),
	LEVEL(mean64), LEVEL(mean256), LEVEL(mean512), LEVEL(level),
	LEVEL(trend), REAL(moves12, 0, LEVEL_MAX), REAL(moves512, 0, LEVEL_MAX),
	REAL(misses, 0, LEVEL_MAX), REAL(loadings, -2, 2), LEVEL(profile),
	BYTES(visits), REAL(ranks, 0, LEVEL_MAX),
	{ 0 }
};

static uint8_t *
put(uint8_t *at, uint64_t word, size_t width)
{
	for (size_t i = 0; i < width; i++)
		*at++ = (uint8_t)(word >> 8 * i);
	return at;
}

static uint64_t
get(const uint8_t *at, size_t width)
{
	uint64_t word = 0;

	for (size_t i = 0; i < width; i++)
		word |= (uint64_t)at[i] << 8 * i;
	return word;
}

union saved_word {
	uint8_t		byte;
	uint32_t	bits;
	float		real;
	uint64_t	whole;
};

static size_t
fields_bytes(const struct saved_field *field)
{
	size_t bytes = 0;

	for (; field->bytes > 0; field++)
		bytes += field->bytes;
	return bytes;
}

static uint8_t *
fields_put(uint8_t *at, const struct saved_field *field, const void *from)
{
	union saved_word word = { 0 };

	for (; field->bytes > 0; field++)
		for (size_t i = 0; i < field->bytes; i += field->width) {
			memcpy(&word, (const char *)from + field->offset + i,
			    field->width);
			at = put(at, field->width == 1 ? word.byte :
			    field->width == 4 ? word.bits : word.whole,
			    field->width);
		}
	return at;
}

/* Read fields, or only validate if "to" is NULL.  Fails if out of range. */
static bool
fields_get(const uint8_t *at, const struct saved_field *field, void *to)
{
	union saved_word word;
	double value;

	for (; field->bytes > 0; field++)
		for (size_t i = 0; i < field->bytes; i += field->width) {
			if (field->width == 1)
				value = word.byte = *at;
			else if (field->width == 4) {
				word.bits = (uint32_t)get(at, 4);
				value = word.real;
			} else
				value = (double)(word.whole = get(at, 8));
			if (!(value >= field->min && value <= field->max))
				return false;
			if (to != NULL)
				memcpy((char *)to + field->offset + i, &word,
				    field->width);
			at += field->width;
		}
	return true;
}

size_t
usual_save(const struct usual *usual, void *buffer, size_t size)
{
	size_t length = HEAD_BYTES + fields_bytes(object_fields) + CRC_BYTES;
	uint8_t *at = buffer;

	for (size_t i = 0; i < usual->count; i++)
		length += 2 + strlen(usual->tracks[i].name) +
		    fields_bytes(metric_fields);
	if (size < length)
		return length;
	at = put(put(put(at, MAGIC, 4), VERSION, 4), usual->count, 4);
	at = fields_put(at, object_fields, usual);
	for (size_t i = 0; i < usual->count; i++) {
		const struct usual_track *track = &usual->tracks[i];

		*at++ = (uint8_t)strlen(track->name);
		for (const char *c = track->name; *c != '\0'; c++)
			*at++ = (uint8_t)*c;
		*at++ = track->counter;
		at = fields_put(at, metric_fields, &track->baseline);
	}
	put(at, crc32_z(0, buffer, length - CRC_BYTES), CRC_BYTES);
	return length;
}

static struct usual_baseline *
baseline_of(struct usual *usual, const uint8_t *name, size_t length,
    bool counter)
{
	for (size_t i = 0; usual != NULL && i < usual->count; i++) {
		struct usual_track *track = &usual->tracks[i];

		if (track->counter == counter &&
		    strlen(track->name) == length &&
		    memcmp(track->name, name, length) == 0)
			return &track->baseline;
	}
	return NULL;
}

/* Like usual_load(), but only validates if usual is NULL. */
static int
body_get(struct usual *usual, const uint8_t *bytes, size_t length)
{
	size_t at = HEAD_BYTES + fields_bytes(object_fields);
	size_t each = fields_bytes(metric_fields);
	uint64_t count = get(bytes + 8, 4);
	int matched = 0;

	if (length < at || count > USUAL_METRICS_MAX ||
	    !fields_get(bytes + HEAD_BYTES, object_fields, usual))
		return -EBADMSG;
	for (; count > 0 && at < length; count--) {
		size_t name = bytes[at++];
		struct usual_baseline *baseline;

		if (length - at < name + 1 + each || bytes[at + name] > 1)
			return -EBADMSG;
		baseline = baseline_of(usual, bytes + at, name,
		    bytes[at + name]);
		if (!fields_get(bytes + at + name + 1, metric_fields, baseline))
			return -EBADMSG;
		matched += baseline != NULL;
		at += name + 1 + each;
	}
	return count == 0 && at == length ? matched : -EBADMSG;
}

int
usual_load(struct usual *usual, const void *buffer, size_t length)
{
	const uint8_t *bytes = buffer;

	if (length < HEAD_BYTES + CRC_BYTES || get(bytes, 4) != MAGIC)
		return -EBADMSG;
	length -= CRC_BYTES;
	if (get(bytes + length, CRC_BYTES) != crc32_z(0, bytes, length))
		return -EBADMSG;
	if (get(bytes + 4, 4) != VERSION)
		return -ENOTSUP;
	if (body_get(NULL, bytes, length) < 0)
		return -EBADMSG;
	usual->clock = (struct usual_clock){ 0 };
	usual->judge = (struct usual_judge){ 0 };
	for (size_t i = 0; i < usual->count; i++) {
		usual->tracks[i].baseline = (struct usual_baseline){ 0 };
		usual_means_reset(&usual->tracks[i]);
	}
	return body_get(usual, bytes, length);
}
