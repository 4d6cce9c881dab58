/* droverctl requests: fetch the history of requests page by page. */
#include <stdlib.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "request.h"

#define DEFAULT_LIMIT	100

struct pages {
	json_t			*document;	/* with the rows of all pages */
	json_t			*seen;		/* the identities of its rows */
	unsigned long long	 limit;
	long long		 oldest_ns;
};

bool
act_is_request_history(const struct verb_call *call)
{
	return call->options[VERB_OPTION_SINCE] != NULL ||
	    call->options[VERB_OPTION_UNTIL] != NULL ||
	    call->options[VERB_OPTION_FAILED] != NULL ||
	    call->options[VERB_OPTION_LIMIT] != NULL;
}

static int
fetch_page(struct session *session, const struct ctl_options *options,
    const struct pages *pages, json_t **page)
{
	struct verb_call call = options->call;
	char diagnostic[VERB_DIAGNOSTIC_BYTES], before[24], limit[24];
	struct verb_request asked;
	int status;

	str_setf(limit, sizeof(limit), "%llu", pages->limit);
	call.options[VERB_OPTION_LIMIT] = limit;
	if (verb_request(&asked, &call, diagnostic) != 0) {
		fprintf(stderr, "droverctl: %s\n", diagnostic);
		return CTL_EXIT_USAGE;
	}
	str_setf(before, sizeof(before), "%lld", pages->oldest_ns);
	if (pages->document != NULL)
		(void)verb_query(asked.target, "before", before);
	status = act_ask(session, options, &(struct client_request){
	    .method = "GET", .target = asked.target }, page);
	verb_request_release(&asked);
	return status;
}

static bool
is_full(const struct pages *pages)
{
	return pages->limit > 0 &&
	    json_object_size(pages->seen) >= pages->limit;
}

/* Pages overlap, because requests can arrive at the same time. */
static void
add_row(struct pages *pages, json_t *row)
{
	char identity[256];

	pages->oldest_ns = json_get_integer(row, "started");
	str_fmt(identity, sizeof(identity), "%lld %s %s", pages->oldest_ns,
	    CLIP(json_get_text(row, "node"), 64),
	    CLIP(json_get_text(row, "id"), 64));
	if (json_object_get(pages->seen, identity) != NULL)
		return;
	if (is_full(pages)) {
		json_object_set_new(pages->document, "more", json_true());
		return;
	}
	json_object_set_new_nocheck(pages->seen, identity, json_true());
	json_array_append(json_object_get(pages->document, "requests"), row);
}

/* Returns true if another page is needed. */
static bool
add_page(struct pages *pages, json_t *page)
{
	size_t i, known = json_object_size(pages->seen);
	json_t *row, *missing = json_object_get(page, "missing");

	if (pages->document == NULL) {
		pages->document = json_copy(page);
		json_object_set_new(pages->document, "requests", json_array());
	}
	if (json_array_size(missing) > 0)
		json_object_set(pages->document, "missing", missing);
	json_object_set(pages->document, "more", json_object_get(page, "more"));
	json_array_foreach(json_object_get(page, "requests"), i, row)
		add_row(pages, row);
	return json_get_flag(page, "more") && !is_full(pages) &&
	    json_object_size(pages->seen) > known;
}

/* Report any gaps in the list on standard error. */
static void
print_omissions(const struct verb_call *call, const json_t *document)
{
	double skipped = 0;
	json_t *row;
	size_t i;

	list_usage_missing(stderr, document);
	json_array_foreach(json_object_get(document, "requests"), i, row)
		skipped += (double)json_get_integer(row, "skipped");
	if (skipped > 0)
		fprintf(stderr, "incomplete: %.0f further requests were not "
		    "recorded; see drover-store(7)\n", skipped);
	if (json_get_flag(document, "more") &&
	    call->options[VERB_OPTION_LIMIT] == NULL)
		fprintf(stderr, "These are the latest %d.  Use -l 0 to see "
		    "all.\n", DEFAULT_LIMIT);
}

static int
print_pages(const struct ctl_options *options, json_t *document)
{
	int status;

	if (options->json) {
		act_print_json(json_incref(document));
		return act_flush();
	}
	act_warn_stale(document);
	list_requests(stdout, document);
	if ((status = act_flush()) == 0)
		print_omissions(&options->call, document);
	return status;
}

static int
require_node(struct session *session, const struct ctl_options *options,
    const char *node)
{
	char target[VERB_TARGET_BYTES];
	json_t *document = NULL;
	int status = 0;

	if (node[0] != '\0' &&
	    verb_target(&verbs[VERB_NODE], node, target) == 0)
		status = act_ask(session, options, &(struct client_request){
		    .method = "GET", .target = target }, &document);
	json_decref(document);
	return status;
}

int
act_request_history(struct session *session, const struct ctl_options *options)
{
	const char *limit = options->call.options[VERB_OPTION_LIMIT];
	const char *node = options->call.options[VERB_OPTION_NODE];
	struct pages pages = { .seen = json_object(),
		.limit = limit == NULL ? DEFAULT_LIMIT :
		    strtoull(limit, NULL, 10) };
	bool more = true;
	int status = 0;

	while (more) {
		json_t *page = NULL;

		status = fetch_page(session, options, &pages, &page);
		more = status == 0 && add_page(&pages, page);
		json_decref(page);
	}
	/* The API returns an empty list for a node that does not exist. */
	if (status == 0 && node != NULL && json_object_size(pages.seen) == 0)
		status = require_node(session, options, node);
	if (status == 0)
		status = print_pages(options, pages.document);
	json_decref(pages.document);
	json_decref(pages.seen);
	return status;
}
