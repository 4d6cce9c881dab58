#include "text/fault_incident.h"

#include <inttypes.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text/fault_text.h"
#include "text/text.h"

#define CUT		" ..."
/* Parts that run together are harder to read, so they must show more bytes. */
#define GAIN_MIN	16

int64_t
fault_incident_id(const struct drover_fault_row *row)
{
	if (row->incident != 0)
		return row->incident;
	if (row->group != 0)
		return row->group;
	return row->cause != 0 ? row->cause : row->id;
}

/*
 * The diagnosis of an effect describes only that effect, as when a server exits
 * because its GPU has failed.  A lack of memory is the exception, because the
 * limit of one server can put its whole node under pressure.
 */
static bool
explains_lead(const struct drover_fault_row *row,
    const struct drover_fault_row *lead)
{
	return row->explanation[0] != '\0' &&
	    (strcmp(row->class, lead->class) == 0 ||
	    (strchr(lead->target, '/') != NULL &&
	    strcmp(row->diagnosis, "overload") != 0) ||
	    (strcmp(lead->class, "node.mem") == 0 &&
	    strcmp(row->diagnosis, "memory") == 0));
}

/* Check whether a member concerns a further node or server. */
static bool
is_elsewhere(const struct drover_fault_row *row,
    const struct drover_fault_row *lead)
{
	return row->cause == 0 && strcmp(row->target, lead->target) != 0 &&
	    strcmp(row->target, lead->node) != 0 &&
	    strcmp(row->node, lead->target) != 0;
}

void
fault_incident_collect(struct fault_incident *incident,
    fault_incident_next *next, const void *context)
{
	const struct drover_fault_row *row = NULL, *lead = NULL;

	while ((row = next(context, row)) != NULL)
		if (lead == NULL || row->id == fault_incident_id(row))
			lead = row;
	*incident = (struct fault_incident){ .lead = lead, .worst = lead,
		.source = lead };
	while (lead != NULL && (row = next(context, row)) != NULL) {
		fault_tally_add(&incident->tally, row->class);
		incident->alike += row != lead &&
		    strcmp(row->class, lead->class) == 0;
		if (row->severity > incident->worst->severity)
			incident->worst = row;
		if (incident->source->explanation[0] == '\0' &&
		    explains_lead(row, lead))
			incident->source = row;
		if (row->group == lead->group && is_elsewhere(row, lead))
			incident->group = row->group;
	}
}

bool
fault_incident_divides_group(const struct fault_incident *incident,
    const struct drover_fault_row *row)
{
	const struct drover_fault_row *lead = incident->lead;

	return lead != NULL && row->group != 0 && row->group == lead->group &&
	    fault_incident_id(row) != fault_incident_id(lead);
}

static void
format_title(const struct fault_incident *incident, char *title, size_t size)
{
	char tally[FAULT_TALLY_BYTES];

	if (incident->group != 0) {
		str_fmt(title, size, incident->is_partial ?
		    "part of G%" PRId64 ": %s" : "G%" PRId64 " %s",
		    incident->group,
		    fault_tally_format(&incident->tally, incident->lead->shared,
		    tally, sizeof(tally)));
		return;
	}
	str_clip(title, size, FAULT_HEADLINE(incident->lead));
	if (incident->alike > 0)
		str_add(title, size, " (and %zu more)", incident->alike);
	if (strcmp(incident->worst->class, incident->lead->class) != 0)
		str_add(title, size, "; %s", FAULT_HEADLINE(incident->worst));
}

void
fault_incident_describe(const struct fault_incident *incident,
    struct incident_text *text)
{
	const struct drover_fault_row *source = incident->source;
	char symptom[FAULT_TEXT_BYTES];

	format_title(incident, text->title, sizeof(text->title));
	str_fmt(text->cause, sizeof(text->cause), "%s%s%s",
	    incident->group != 0 ? source->target : "",
	    incident->group != 0 ? ": " : "", source->explanation[0] != '\0' ?
	    FAULT_CLAUSE(source) :
	    fault_text_symptom(symptom, source->text, source->note_bytes));
	str_clip(text->action, sizeof(text->action),
	    incident->group != 0 && source->explanation[0] == '\0' ?
	    "see man 7 drover-mass-failure" : fault_text_action(source));
}

static bool
fits(const char *text, int width)
{
	return text_columns(text, false) <= width;
}

/* Return the number of bytes that fit, in whole words if possible. */
static int
count_fitting(const char *text, int width)
{
	const char *at = text, *end = text, *blank = NULL;

	for (; *at != '\0'; end = at) {
		if (*at == ' ')
			blank = at;
		width -= text_columns_of(text_next(&at), false);
		if (width < 0)
			return (int)((blank != NULL ? blank : end) - text);
	}
	return (int)(end - text);
}

/* Move the words that fit from "rest" to a new line. */
static void
take_line(struct incident_lines *lines, char rest[INCIDENT_LINE_BYTES],
    int width)
{
	int length = count_fitting(rest, width);
	char line[INCIDENT_LINE_BYTES];

	str_fmt(line, sizeof(line), "%.*s", length, rest);
	text_clean(lines->line[lines->count++], INCIDENT_LINE_BYTES, line);
	str_clip(rest, INCIDENT_LINE_BYTES,
	    rest + length + strspn(rest + length, " "));
}

/*
 * Append an ellipsis for the remaining words.  If they start with a path, add
 * its last components that fit, and a second ellipsis if more words follow.
 */
static void
mark_cut(char line[INCIDENT_LINE_BYTES], const char *rest, int width)
{
	int length = (int)strcspn(rest, " ");
	char longer[INCIDENT_LINE_BYTES];

	str_add(line, INCIDENT_LINE_BYTES, CUT);
	for (int i = 1; rest[0] == '/' && i < length - 1; i++)
		if (rest[i] == '/' && str_build(longer, sizeof(longer),
		    "%s%.*s%s", line, length - i, rest + i,
		    rest[length] != '\0' ? CUT : "") == 0 &&
		    fits(longer, width)) {
			text_clean(line, INCIDENT_LINE_BYTES, longer);
			return;
		}
}

/* Like take_line(), but replace the remaining words with an ellipsis. */
static void
take_last_line(struct incident_lines *lines, char rest[INCIDENT_LINE_BYTES],
    int width)
{
	bool is_cut = !fits(rest, MAX(width, 0));

	take_line(lines, rest, width - (is_cut ? (int)strlen(CUT) : 0));
	if (is_cut && width > (int)strlen(CUT))
		mark_cut(lines->line[lines->count - 1], rest, width);
	lines->is_cut |= is_cut;
	rest[0] = '\0';
}

static void
add_part(char rest[INCIDENT_LINE_BYTES], const char *separator,
    const char *part)
{
	str_add(rest, INCIDENT_LINE_BYTES, "%s%s",
	    rest[0] != '\0' && part[0] != '\0' ? separator : "", part);
}

/* Returns the number of bytes that the lines show. */
static size_t
fill_lines(const struct incident_text *text, int width, int reserve,
    bool runs_on, struct incident_lines *lines)
{
	bool action_starts_line = !runs_on ||
	    fits(text->action, width - reserve);
	size_t bytes = 0;
	char rest[INCIDENT_LINE_BYTES];

	lines->count = 0;
	lines->is_cut = false;
	str_clip(rest, sizeof(rest), text->title);
	add_part(rest, ": ", runs_on ? text->cause : "");
	take_line(lines, rest, width);
	add_part(rest, "", runs_on ? "" : text->cause);
	if (rest[0] != '\0' && (action_starts_line || !fits(rest, width - 1)))
		take_last_line(lines, rest, width);
	add_part(rest, "; ", text->action);
	if (lines->count == 1 && !action_starts_line)
		take_line(lines, rest, width);
	if (rest[0] != '\0' || reserve > 0)
		take_last_line(lines, rest, width - reserve);
	for (int i = 0; i < lines->count; i++)
		bytes += strlen(lines->line[i]);
	return bytes;
}

void
fault_incident_wrap(const struct incident_text *text, int width, int reserve,
    struct incident_lines *lines)
{
	size_t bytes = fill_lines(text, width, reserve,
	    !fits(text->title, width) || !fits(text->cause, width), lines);
	struct incident_lines dense;

	if (lines->is_cut && (fill_lines(text, width, reserve, true, &dense) >=
	    bytes + GAIN_MIN || !dense.is_cut))
		*lines = dense;
}
