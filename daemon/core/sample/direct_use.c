#include "core/sample/direct_use.h"

#include <stdio.h>
#include <time.h>

#include "lib/str.h"
#include "lib/util.h"

/* An idle server is polled every 10 s, so a request can show up this late. */
#define LAG_S		13
/* The router and the canaries report their own requests within this time. */
#define CONFIRM_S	3
/* The overview's charts cover about this much time. */
#define PERIOD_S	900

struct logged_request {
	time_t	time;		/* in the server's time zone */
	int	status;
	bool	is_inference;
};

static void
note_use(struct direct_use *use, const struct direct_sample *sample)
{
	if (use->period.since_ns == 0)
		use->period.since_ns = sample->now_ns;
	use->period.seen_ns = sample->now_ns;
}

static void
note_client(struct direct_use *use, const char *client)
{
	char *list = use->period.clients;

	/* A full list keeps the clients that were seen first. */
	if (!str_lists_word(list, client, strlen(client)))
		(void)!str_extend(list, sizeof(use->period.clients), "%s%s",
		    list[0] != '\0' ? " " : "", client);
}

/* A short request can begin and end between two samples of the sockets. */
static bool
has_unexplained_expiry(struct direct_use *use,
    const struct direct_sample *sample)
{
	if (use->has_expiry && sample->expires_ns > use->expires_ns &&
	    use->suspected_ns == 0) {
		use->suspected_ns = sample->now_ns;
		use->suspects_load = use->expires_ns == 0;
	}
	use->expires_ns = sample->expires_ns;
	use->has_expiry = sample->has_expiry;
	/* A canary follows a load, but never causes one. */
	if (sample->has_own_use || (sample->has_canary &&
	    !(use->suspected_ns != 0 && use->suspects_load)))
		use->own_ns = sample->now_ns;
	if (sample->now_ns - use->own_ns < LAG_S * NS_PER_S)
		use->suspected_ns = 0;
	if (use->suspected_ns == 0 ||
	    sample->now_ns - use->suspected_ns < CONFIRM_S * NS_PER_S)
		return false;
	use->suspected_ns = 0;
	return true;
}

void
direct_use_update(struct direct_use *use, const struct direct_sample *sample)
{
	bool has_client = sample->client[0] != '\0';
	bool had_client = use->client_ns != 0 &&
	    use->client_ns == use->sampled_ns;
	bool has_served = !sample->has_own_use && !sample->has_canary &&
	    sample->expires_ns > use->expires_ns;

	/* A client that is seen only once may just have listed the models. */
	if (has_unexplained_expiry(use, sample) ||
	    (had_client && (has_client || has_served)))
		note_use(use, sample);
	use->sampled_ns = sample->now_ns;
	if (has_client) {
		str_set(use->client, sizeof(use->client), sample->client);
		use->client_ns = sample->now_ns;
	}
	if (use->period.since_ns == 0)
		return;
	if (sample->now_ns - use->client_ns < (LAG_S + CONFIRM_S) * NS_PER_S)
		note_client(use, use->client);
	use->period.canaries += sample->has_canary;
	direct_use_expire(use, sample->now_ns - PERIOD_S * NS_PER_S);
}

void
direct_use_expire(struct direct_use *use, int64_t before_ns)
{
	if (use->period.seen_ns < before_ns)
		memset(&use->period, 0, sizeof(use->period));
}

/* Parse a line of the access log that Ollama's framework, Gin, writes. */
static bool
parse_request(struct logged_request *request, const json_t *line)
{
	static const char inference[] = "/api/chat /api/embed /api/embeddings "
	    "/api/generate /v1/chat/completions /v1/completions /v1/embeddings "
	    "/v1/messages /v1/responses";
	const char *text = json_string_value(line);
	char method[8], target[32];
	struct tm time = { 0 };

	if (text == NULL || (text = strstr(text, "[GIN] ")) == NULL ||
	    (text = strptime(text, "[GIN] %Y/%m/%d - %T |", &time)) == NULL ||
	    sscanf(text, "%3d |%*[^|]|%*[^|]| %7s \"%31[^\"?]",
	    &request->status, method, target) != 3)
		return false;
	request->time = timegm(&time);
	request->is_inference = strcmp(method, "POST") == 0 &&
	    str_lists_word(inference, target, strlen(target));
	return true;
}

/*
 * The first lines reach back before the period.  drover's polls are logged too,
 * so the last line gives the present time in the server's time zone.
 */
void
direct_use_read_log(struct direct_use *use, const json_t *lines,
    const char *cursor)
{
	bool is_first = use->period.cursor[0] == '\0';
	struct logged_request request;
	time_t start = 0;

	if (cursor[0] == '\0' || str_copy(use->period.cursor,
	    sizeof(use->period.cursor), cursor) != 0)
		return;
	for (size_t i = json_array_size(lines); i-- > 0;) {
		if (!parse_request(&request, json_array_get(lines, i)))
			continue;
		if (is_first && start == 0)
			start = request.time - LAG_S - CONFIRM_S;
		if (!request.is_inference || request.time < start)
			continue;
		use->period.requests++;
		use->period.errors += request.status >= 400;
	}
	/* Without any request in it, this is not Ollama's access log. */
	if (is_first && start == 0)
		use->period.cursor[0] = '\0';
	/* A client that only managed models is missing from no figure. */
	else if (use->period.requests == 0)
		direct_use_expire(use, use->period.read_ns -
		    CONFIRM_S * NS_PER_S);
}
