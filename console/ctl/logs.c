/* droverctl logs: print the end of a log and optionally follow it. */

#include <string.h>
#include <unistd.h>

#include "act.h"
#include "answer.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "request.h"
#include "text.h"

/* Maximum number of lines per response. */
#define PAGE_LINES	1000
#define PAGE_LINES_TEXT	"1000"
/* A response of this size may have been cut short before PAGE_LINES. */
#define PAGE_BYTES	65536
/* A core that has just started may briefly not know all nodes. */
#define TRIES_UNKNOWN	10

/* The position in the log, taken from the last response. */
struct log_place {
	char		cursor[VERB_TARGET_BYTES];
	bool		started;	/* a response has been received */
	/* more lines may already be available */
	bool		full;
	/* the log is missing; already reported */
	bool		missing;
	/* consecutive polls with the node unknown */
	unsigned int	unknown;
};

static void
print_lines(const struct ctl_options *options, const json_t *response)
{
	const json_t *line;
	size_t i;

	if (options->json) {
		act_print_json(json_incref((json_t *)response));
		return;
	}
	json_array_foreach(json_object_get(response, "lines"), i, line)
		show_text(stdout, json_string_length(line) == 0 ? "\n" :
		    json_string_value(line));
}

static bool
is_full(const json_t *response)
{
	size_t hidden = (size_t)json_get_integer(response, "hidden");
	size_t i, bytes = 0;
	const json_t *line;

	json_array_foreach(json_object_get(response, "lines"), i, line)
		bytes += json_string_length(line);
	return i + hidden >= PAGE_LINES || bytes >= PAGE_BYTES;
}

/* Programs that read the JSON output receive every line. */
static bool
hides_polls(const struct ctl_options *options)
{
	return !options->json &&
	    options->call.options[VERB_OPTION_POLLS] == NULL;
}

static void
mention_polls(const json_t *response, size_t count)
{
	long long hidden = json_get_integer(response, "hidden");

	if (hidden > 0 && (count == 0 || isatty(STDOUT_FILENO)))
		fprintf(stderr, "droverctl: %lld routine line%s hidden; "
		    "use --polls to see all lines\n", hidden,
		    hidden == 1 ? "" : "s");
}

static void
mention_missing(const json_t *response)
{
	char clean[256];

	text_clean(clean, sizeof(clean), json_get_text(response, "missing"));
	if (clean[0] != '\0')
		fprintf(stderr, "droverctl: the server's log is incomplete: "
		    "%s\n", clean);
	if (json_is_true(json_object_get(response, "filtered")) &&
	    isatty(STDOUT_FILENO))
		fputs("droverctl: [...] replaces text that may be from a "
		    "prompt; to see it, run this as root on the server's "
		    "node\n", stderr);
}

static int
handle_page(const struct ctl_options *options, const json_t *response,
    struct log_place *place, size_t *count)
{
	const char *cursor = json_get_string(response, "cursor");

	if (cursor == NULL || strlen(cursor) >= sizeof(place->cursor) ||
	    !json_is_array(json_object_get(response, "lines"))) {
		fputs("droverctl: the response does not contain a log\n",
		    stderr);
		return CTL_EXIT_PROTOCOL;
	}
	*count = json_array_size(json_object_get(response, "lines"));
	if (!place->started) {
		mention_missing(response);
		mention_polls(response, *count);
	}
	/* When following, skip empty responses after the first. */
	if (*count > 0 || !place->started)
		print_lines(options, response);
	str_set(place->cursor, sizeof(place->cursor), cursor);
	place->started = true;
	place->full = is_full(response);
	place->missing = false;
	place->unknown = 0;
	return act_flush();
}

/* Distinguish a removed node from one that is temporarily unreachable. */
static bool
is_removed(struct session *session, const struct ctl_options *options,
    struct log_place *place)
{
	const char *asked = options->call.arguments[0];
	char node[NAMED_TARGET_BYTES], clean[80];
	bool absent;

	if (str_build(node, sizeof(node), "%.*s", (int)strcspn(asked, "/"),
	    asked) != 0)
		return false;
	(void)named_check_node(session, node, &absent);
	place->unknown = absent ? place->unknown + 1 : 0;
	if (place->unknown < TRIES_UNKNOWN)
		return false;
	text_clean(clean, sizeof(clean), node);
	fprintf(stderr, "droverctl: node %s is no longer in the cluster\n",
	    clean);
	return true;
}

/* Handle an error while following. A missing log may appear again. */
static int
handle_error(struct session *session, const struct ctl_options *options,
    const struct client_response *response, struct log_place *place)
{
	json_t *document = json_loadb(response->body, response->length, 0,
	    NULL);
	json_int_t number = refusal_number(document);
	bool missing = place->missing;
	int status;

	json_decref(document);
	place->missing = number == NUMBER_NO_LOG;
	place->full = false;
	if (place->missing && missing)
		return 0;
	if (number == NUMBER_NO_LINK && is_removed(session, options, place))
		return CTL_EXIT_WRONG;
	if (session->quiet && response->status >= 500)
		return CTL_EXIT_UNABLE;
	status = act_status(options, response, &document);
	json_decref(document);
	if (!place->missing)
		return status;
	fputs("droverctl: waiting for the log\n", stderr);
	return 0;
}

static int
fetch_page(struct session *session, const struct ctl_options *options,
    void *context, bool waiting, size_t *count)
{
	struct client_request request = { .method = "GET" };
	char diagnostic[VERB_DIAGNOSTIC_BYTES];
	struct verb_call call = options->call;
	struct log_place *place = context;
	struct verb_request asked;
	json_t *document = NULL;
	struct client_response response;
	int status;

	*count = 0;
	if (place->started)
		call.options[VERB_OPTION_LIMIT] = PAGE_LINES_TEXT;
	/* The log API does not long-poll, so sleep between requests. */
	if (waiting && !place->full)
		sleep(1);
	if (verb_request(&asked, &call, diagnostic) != 0 ||
	    (hides_polls(options) &&
	    verb_query(asked.target, "polls", "no") != 0) ||
	    (place->cursor[0] != '\0' && verb_query(asked.target, "after",
	    place->cursor) != 0)) {
		fprintf(stderr, "droverctl: %s\n", diagnostic);
		return CTL_EXIT_USAGE;
	}
	request.target = asked.target;
	status = session_ask(session, &request, &response);
	if (status == 0 && place->started && response.status != 200)
		status = handle_error(session, options, &response, place);
	else if (status == 0) {
		status = act_status(options, &response, &document);
		if (status == 0)
			status = handle_page(options, document, place, count);
	}
	json_decref(document);
	response_release(&response);
	return status;
}

static int
print_log(struct session *session, const struct ctl_options *options)
{
	struct log_place place = { .cursor = "" };
	size_t count;
	int status = fetch_page(session, options, &place, false, &count);

	if (status == 0 && options->call.options[VERB_OPTION_FOLLOW] != NULL)
		status = follow(session, options, fetch_page, &place);
	return status;
}

int
act_logs(struct session *session, const struct ctl_options *options)
{
	const char *name = options->call.count > 0 ?
	    options->call.arguments[0] : NULL;
	char target[NAMED_TARGET_BYTES], *argument = target;
	struct ctl_options resolved = *options;
	bool needs_node = name == NULL;
	int status;

	if (name != NULL && strchr(name, '/') == NULL &&
	    (status = named_check_node(session, name, &needs_node)) != 0)
		return status;
	if (!needs_node)
		return print_log(session, options);
	if ((status = named_find_backend(session, options, name, target)) != 0)
		return status;
	if (target[0] != '\0') {
		resolved.call.arguments = &argument;
		resolved.call.count = 1;
	} else if (name == NULL) {
		fputs("droverctl: there is no backend; for droverd's own log, "
		    "run \"droverctl logs NODE\"\n", stderr);
		return CTL_EXIT_USAGE;
	}
	return print_log(session, &resolved);
}
