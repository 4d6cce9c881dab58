/* droverctl incident export: save a period of the local flight log. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include <drover/rows.h>

#include "act.h"
#include "incident.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "rules/apply.h"
#include "rules/fault_id.h"
#include "shm/place.h"
#include "store/flight_reader.h"
#include "text.h"
#include "utc.h"
#include "when.h"

#define MARGIN_NS	(300 * NS_PER_S)
/* A larger file is slow to open, so it gets only one state per THIN_NS. */
#define WHOLE_BYTES	(64 << 20)
#define THIN_NS		(10 * NS_PER_S)
#define LOGS_MAX	16
#define LINES_MAX	200

struct export {
	struct flight_reader	*reader;
	int64_t			 from_ns, to_ns, focus_ns, fault;
	bool			 thin;
	int64_t			 tail_ns;	/* thinning stops here */
	json_t			*logs;	/* the keys are the logs to read */
};

static const struct drover_fault_row *
find_fault(const struct export *export)
{
	INCIDENT_EACH_WITH_DOWN(row, flight_reader_image(export->reader), fault)
		if (row->id == export->fault)
			return row;
	return NULL;
}

/*
 * Return the next time at which to search for a fault.  A shared one is listed
 * until the table has been full, or the state is replaced during a stop.
 */
static int64_t
choose_earlier_time(const struct export *export, int64_t at_ns)
{
	const struct flight_table *table = flight_table_get(
	    flight_reader_image(export->reader), "fault", 0);

	if (fault_id_is_shared(export->fault) && table != NULL &&
	    table->used < RULES_FAULTS_MAX * 3 / 4)
		return flight_reader_run_start(export->reader, at_ns) - 1;
	return at_ns - MARGIN_NS;
}

static bool
select_period(struct export *export, const struct verb_call *call)
{
	int64_t at = clock_ns(CLOCK_REALTIME);
	const char *word = call->arguments[0];
	const struct drover_fault_row *fault = NULL;
	char *end, text[128];

	export->to_ns = at;
	export->fault = strtoll(word + (toupper(*word) == 'F'), &end, 10);
	if (*end != '\0' || export->fault <= 0 || call->count > 1 ||
	    when_parse_in(when_local, word, at, &export->from_ns) == 0) {
		export->fault = 0;
		if (str_build(text, sizeof(text), "%s%s%s", word,
		    call->count > 1 ? " " : "", call->count > 1 ?
		    call->arguments[1] : "") == 0 &&
		    when_parse_period(when_local, text, at, &export->from_ns,
		    &export->to_ns) == 0)
			return true;
		fputs("droverctl: invalid period: expected a fault such as "
		    "F12, or a start and a later end: " WHEN_ALLOWED
		    "\n", stderr);
		return false;
	}
	while (flight_reader_seek(export->reader, at) == 0 &&
	    (fault = find_fault(export)) == NULL)
		at = choose_earlier_time(export, at);
	if (fault == NULL) {
		fprintf(stderr, "droverctl: F%lld is not in the flight log; "
		    "see droverctl faults --closed\n",
		    (long long)export->fault);
		return false;
	}
	export->from_ns = fault->since - MARGIN_NS;
	if (fault->ended != 0)
		export->to_ns = fault->ended + MARGIN_NS;
	return true;
}

/* Select the logs of nodes with an open fault, and the time to show first. */
static void
note_faults(struct export *export, const struct flight_image *image)
{
	char name[136];

	if (export->focus_ns == 0 && (!export->fault || find_fault(export)))
		export->focus_ns = image->moment.wall_ns;
	INCIDENT_EACH_WITH_DOWN(fault, image, fault) {
		if (fault->ended != 0 || fault->node[0] == '\0' ||
		    (export->fault != 0 && fault->id != export->fault) ||
		    json_object_get(export->logs, fault->node) != NULL)
			continue;
		/* The node of a fault may be "cluster", which has no log. */
		INCIDENT_EACH_WITH_DOWN(node, image, node)
			if (strcmp(node->name, fault->node) == 0)
				json_object_set_new(export->logs, node->name,
				    json_null());
		INCIDENT_EACH_WITH_DOWN(row, image, backend) {
			str_setf(name, sizeof(name), "%s/%s", row->node,
			    row->name);
			if (strcmp(row->node, fault->node) == 0)
				json_object_set_new(export->logs, name,
				    json_null());
		}
	}
}

static int
copy_period(struct export *export, struct incident *incident)
{
	const struct flight_image *image = flight_reader_image(export->reader);
	int more = 1, error = flight_reader_seek(export->reader,
	    MAX(export->from_ns, flight_reader_first(export->reader) +
	    NS_PER_MS));

	while (error == 0 && more > 0 &&
	    image->moment.wall_ns <= export->to_ns) {
		note_faults(export, image);
		if (!export->thin && incident->bytes > WHOLE_BYTES)
			return -EFBIG;
		if (!export->thin ||
		    image->moment.wall_ns > export->tail_ns ||
		    image->moment.wall_ns / THIN_NS !=
		    incident->to_ns / THIN_NS)
			error = incident_add(incident, image);
		more = flight_reader_next(export->reader);
	}
	return error != 0 ? error : more < 0 ? more :
	    incident->to_ns < export->from_ns ? -ENODATA : 0;
}

/* Read the period twice: to collect its names, and to copy it filtered. */
static int
copy_filtered(struct export *export, struct incident *incident)
{
	struct incident names = { .filter = scrub_collect };
	int error = copy_period(export, &names);

	/* Later records could contain names that were not collected. */
	if (error == 0)
		export->to_ns = names.to_ns;
	incident_close(&names);
	*incident = (struct incident){ .filter = scrub_filter };
	return error != 0 ? error : copy_period(export, incident);
}

/* Parse a line's time, if it has one, and skip it and the journal's host. */
static const char *
parse_time(const char *line, int64_t *time_ns)
{
	const char *start = line + 5 * str_has_prefix(line, "time=");
	struct utc_stamp stamp;
	const char *rest = utc_parse_stamp(start, strchr(start, '\0'), &stamp);
	int host = 0, end = 0;

	/* The other forms are those of servers, whose zone is unknown. */
	if (rest == NULL || start[strlen("2026-11-21")] != 'T')
		return line;
	*time_ns = NS_PER_S * (stamp.local_s - (stamp.has_zone ? stamp.zone_s :
	    when_local(stamp.local_s - when_local(stamp.local_s))));
	rest += strcspn(rest, " ");
	(void)sscanf(rest, "%*s%n %*[^ [][%*[0-9]]:%n", &host, &end);
	return rest + (end > 0 ? host : 0);
}

/* A server may log prompts in any form, so by default copy none of its text. */
static void
add_log(const struct export *export, struct session *session, const char *name,
    bool raw, json_t *logs)
{
	char text[INCIDENT_TEXT_BYTES], clean[400];
	json_t *document, *lines, *line;
	const char *rest, *backend = strchrnul(name, '/');
	int64_t time_ns = 0;
	size_t i;

	if (str_build(text, sizeof(text), "/api/v1/logs/%.*s%s%s?limit=1000",
	    (int)(backend - name), name, *backend ? "%2F" : "",
	    backend + (*backend == '/')) != 0 ||
	    (document = session_read(session, text)) == NULL) {
		fprintf(stderr, "droverctl: warning: cannot read the log of "
		    "%s; see droverctl logs %s\n", name, name);
		return;
	}
	if (raw && json_get_flag(document, "filtered"))
		fprintf(stderr, "droverctl: warning: the log of %s lacks the "
		    "text that may be from prompts; see drover-incident(7)\n",
		    name);
	lines = json_array();
	json_array_foreach(json_object_get(document, "lines"), i, line) {
		rest = parse_time(json_string_value(line), &time_ns);
		if (!raw && *backend != '\0')
			rest = scrub_symptom(rest);
		if (rest == NULL || time_ns > export->to_ns ||
		    (time_ns != 0 && time_ns < export->from_ns))
			continue;
		str_clip(text, sizeof(text), rest + strspn(rest, " "));
		scrub_filter("log", raw ? "raw" : "line", NULL, text);
		text_clean(clean, sizeof(clean), text);
		json_array_append_new(lines, json_pack("{s:I, s:s}", "time",
		    (json_int_t)time_ns, "text", clean));
		if (json_array_size(lines) > LINES_MAX)
			json_array_remove(lines, 0);
	}
	str_clip(text, sizeof(text), name);
	scrub_filter("log", "name", NULL, text);
	json_object_set_new(logs, text, lines);
	json_decref(document);
}

static json_t *
describe(const struct export *export, const struct ctl_options *options)
{
	bool raw = options->call.options[VERB_OPTION_RAW_LOGS] != NULL;
	json_t *logs = json_object(), *unused;
	struct session session;
	const char *name;

	if (session_open(&session, options) == 0) {
		session.quiet = true;
		json_object_foreach(export->logs, name, unused)
			if (json_object_size(logs) < LOGS_MAX)
				add_log(export, &session, name, raw, logs);
	}
	session_close(&session);
	return json_pack("{s:s, s:I, s:I, s:o}", "version", DROVER_VERSION,
	    "fault", (json_int_t)export->fault, "focus",
	    (json_int_t)export->focus_ns, "logs", logs);
}

/* Name the node whose flight log reaches back furthest, unless this is it. */
static void
suggest_node(const struct export *export, const struct ctl_options *options)
{
	int64_t own_ns = flight_reader_first(export->reader), start_ns;
	/* The API reports the start of the local log with less precision. */
	int64_t best_ns = own_ns - NS_PER_S;
	char own[UTC_BYTES], other[UTC_BYTES], node[72] = "";
	json_t *document = NULL, *log;
	struct session session;
	size_t i;

	if (export->from_ns >= own_ns)
		return;
	if (session_open(&session, options) == 0) {
		session.quiet = true;
		document = session_read(&session, "/api/v1/store");
	}
	session_close(&session);
	json_array_foreach(json_object_get(document, "logs"), i, log) {
		start_ns = json_get_integer(log, "replay_start_ns");
		if (start_ns <= 0 || start_ns >= best_ns)
			continue;
		best_ns = start_ns;
		text_clean(node, sizeof(node), json_get_text(log, "node"));
	}
	json_decref(document);
	if (node[0] != '\0')
		fprintf(stderr, "droverctl: this node's flight log starts at "
		    "%s; to export from as early as %s, run the command on "
		    "%s\n", utc_text(own, own_ns / NS_PER_S),
		    utc_text(other, best_ns / NS_PER_S), node);
}

static void
report_failure(const struct export *export, const char *path, int error)
{
	char from[UTC_BYTES], to[UTC_BYTES];

	if (error == -ENODATA)
		fprintf(stderr, "droverctl: the flight log does not cover the "
		    "period from %s to %s\n",
		    utc_text(from, export->from_ns / NS_PER_S),
		    utc_text(to, export->to_ns / NS_PER_S));
	else
		fprintf(stderr, "droverctl: cannot export to \"%s\": %s\n",
		    path, incident_error(error));
}

int
act_export(const struct ctl_options *options)
{
	const char *path = options->call.options[VERB_OPTION_FILE];
	struct incident incident;
	char segment[PATH_MAX], flight[PATH_MAX], name[64];
	struct export export = { .reader = NULL };
	int error;

	if (path != NULL && strcmp(path, "-") == 0) {
		fputs("droverctl: cannot export to standard output: "
		    "give --file a file name\n", stderr);
		return CTL_EXIT_USAGE;
	}
	(void)segment_place(options->place.directory, "core", segment,
	    sizeof(segment));
	(void)replay_directory(segment, flight, sizeof(flight));
	if ((error = flight_reader_open(&export.reader, flight)) != 0) {
		fprintf(stderr, "droverctl: cannot open the flight log \"%s\": "
		    "%s\n", flight, strerror(-error));
		return CTL_EXIT_UNAVAILABLE;
	}
	if (!select_period(&export, &options->call)) {
		if (export.fault != 0) {
			export.from_ns = 0;
			suggest_node(&export, options);
		}
		flight_reader_close(export.reader);
		return export.fault != 0 ? CTL_EXIT_WRONG : CTL_EXIT_USAGE;
	}
	str_setf(name, sizeof(name), "F%lld.incident", (long long)export.fault);
	if (export.fault == 0)
		strftime(name, sizeof(name), "%Y%m%d-%H%M%SZ.incident",
		    gmtime(&(time_t){ export.from_ns / NS_PER_S }));
	path = path != NULL ? path : name;
	export.logs = json_object();
	scrub_begin(options->call.options[VERB_OPTION_ANONYMIZE] != NULL);
	if ((error = copy_filtered(&export, &incident)) == -EFBIG) {
		fputs("droverctl: warning: the period is too large to save "
		    "whole; saving one state every 10 s\n", stderr);
		incident_close(&incident);
		export.thin = true;
		/* Both passes must select the same states. */
		export.tail_ns = export.to_ns - THIN_NS;
		error = copy_filtered(&export, &incident);
	}
	if (error == 0) {
		incident.about = describe(&export, options);
		error = incident_save(&incident, path);
	}
	if (error == 0 && options->json)
		act_print_json(json_pack("{s:s}", "file", path));
	else if (error == 0)
		printf("saved %s\n", path);
	else
		report_failure(&export, path, error);
	if (error == 0 || error == -ENODATA)
		suggest_node(&export, options);
	incident_close(&incident);
	flight_reader_close(export.reader);
	json_decref(export.logs);
	return error == 0 ? act_flush() : CTL_EXIT_FAILED;
}
