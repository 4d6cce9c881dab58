#include "core/sample/direct_use.h"

#include "lib/str.h"
#include "lib/util.h"

/* An idle server is polled every 10 s, so a request can show up this late. */
#define LAG_S		13
/* The router reports its own requests within this time. */
#define CONFIRM_S	3
/* A request appears in the records of a log within this time. */
#define LOG_S		5
/* The overview's charts cover about this much time. */
#define PERIOD_S	900

static void
note_use(struct direct_use *use, int64_t now_ns)
{
	if (use->period.since_ns == 0)
		use->period.since_ns = now_ns;
	use->period.seen_ns = now_ns;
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
	if (sample->has_renewal && use->suspected_ns == 0)
		use->suspected_ns = sample->now_ns;
	if (sample->has_own_use)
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
	bool has_served = sample->has_renewal && !sample->has_own_use;

	/* A client that is seen only once may just have listed the models. */
	if ((has_unexplained_expiry(use, sample) && !sample->has_log) ||
	    (had_client && (has_client || has_served)))
		note_use(use, sample->now_ns);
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
	/* A client that only managed models is missing from no figure. */
	direct_use_expire(use, sample->now_ns - NS_PER_S *
	    (sample->has_log && !use->period.is_logged ? LOG_S : PERIOD_S));
}

void
direct_use_expire(struct direct_use *use, int64_t before_ns)
{
	if (use->period.seen_ns < before_ns)
		memset(&use->period, 0, sizeof(use->period));
}

void
direct_use_count(struct direct_use *use, int64_t now_ns, const char *client,
    bool is_error)
{
	note_use(use, now_ns);
	if (client[0] != '\0')
		note_client(use, client);
	use->period.is_logged = true;
	use->period.requests++;
	use->period.errors += is_error;
}
