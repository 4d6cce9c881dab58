/* droverctl audit: print the audit log page by page, newest entry first. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "request.h"

#define PAGE	1000
#define DEFAULT_LIMIT	100

/*
 * Print up to *left rows and update *left. Set *before to the next page's ID.
 */
static int
print_page(const struct ctl_options *options, const json_t *document,
    long long *before, unsigned long long *left)
{
	const json_t *rows = json_object_get(document, "audit");
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		if (*left == 0)
			break;
		if (options->json)
			act_print_json(json_incref(row));
		else
			list_act(stdout, row);
		(*left)--;
	}
	*before = json_get_integer(document, "next_before");
	/* This is 0 on the last page. */
	if (*before <= 0 || ferror(stdout))
		*left = 0;
	return act_flush();
}

static int
fetch_page(struct session *session, const struct ctl_options *options,
    long long before, unsigned long long limit, json_t **document)
{
	struct ctl_options page = *options;
	struct client_request request = { .method = "GET" };
	char diagnostic[VERB_DIAGNOSTIC_BYTES], from[24], count[24];
	struct verb_request asked;
	int status;

	str_setf(count, sizeof(count), "%llu", limit);
	page.call.options[VERB_OPTION_LIMIT] = count;
	str_setf(from, sizeof(from), "%lld", before);
	if (before > 0)
		page.call.options[VERB_OPTION_BEFORE] = from;
	if (verb_request(&asked, &page.call, diagnostic) != 0) {
		fprintf(stderr, "droverctl: %s\n", diagnostic);
		return CTL_EXIT_USAGE;
	}
	request.target = asked.target;
	status = act_ask(session, options, &request, document);
	if (before == 0 && !options->json)
		act_warn_stale(*document);
	verb_request_release(&asked);
	return status;
}

int
act_audit(struct session *session, const struct ctl_options *options)
{
	const char *limit = options->call.options[VERB_OPTION_LIMIT];
	unsigned long long left = limit == NULL ? DEFAULT_LIMIT :
	    strtoull(limit, NULL, 10);
	long long before = 0;
	json_t *document;
	int status = 0;

	if (left == 0)
		left = ULLONG_MAX;
	while (status == 0 && left > 0) {
		document = NULL;
		status = fetch_page(session, options, before,
		    left < PAGE ? left : PAGE, &document);
		if (status == 0)
			status = print_page(options, document, &before, &left);
		json_decref(document);
	}
	if (status == 0 && limit == NULL && !options->json && before > 0 &&
	    isatty(STDOUT_FILENO))
		fprintf(stderr, "Use --before %lld to see older entries, or -l "
		    "0 to see all.\n", before);
	return status;
}
