#include <math.h>
#include <string.h>

#include "schedule/limit.h"
#include "schedule/rules.h"
#include "lib/util.h"

#define GROW		1.25f
/* Growth factor while the ideal limit exceeds FAR times the current one. */
#define GROW_FAR	1.5f
#define FAR		2
/* Share of the limit that must be in use before the limit grows. */
#define USED		0.8f
#define RUN		0.9f	/* share of the limit that must be running */
/* One window lowers the limit to no less than this share of its value. */
#define FALL		0.9f
/* Factor applied when first tokens are late. */
#define FALL_LATE	0.85f
#define ALONE_FACTOR	1.5
/* A window is bad if its throughput is below this share of the best. */
#define WORSE		0.9f
#define WORSE_WINDOWS	2
/* Below this share, a single bad window is enough to lower the limit. */
#define FAR_WORSE	0.8f
/* A window longer than this gives delayed feedback. */
#define LATE_MS		2000
/* Maximum growth above the last good limit while feedback is delayed. */
#define LATE_MORE	2
/*
 * If other models keep more requests in flight than this limit, raise it by
 * one per BESIDE_MS, up to the share BESIDE of their count.  Following them
 * faster or further would overload the server more often.
 */
#define BESIDE_MS	5000
#define BESIDE		0.5f
#define ALWAYS		0.95f	/* this share of a window counts as all of it */
#define MORE_STREAMS	0.1f	/* significant change in stream count */
#define CROWDED		1.5f	/* fewer streams on average are no overload */
#define BEST_WEIGHT	0.3f	/* weight of the newest throughput */
#define SLOWDOWN_MAX	1.0f
#define SLOWDOWN_KEPT	0.99f	/* decay factor per window */
/* Regularization of the regression; scaled by the squared stream count. */
#define FLAT		0.001f
/*
 * A request is assumed to have queued for a slot if its TTFT exceeds WAITED_MS
 * plus WAITED times the normal value.
 */
#define WAITED_MS	200
#define WAITED		3

void
limit_init(struct limit *limit, struct limit_server *server, unsigned int slots)
{
	memset(limit, 0, sizeof(*limit));
	limit->server = server;
	limit->value = LIMIT_START;
	limit->wait_ms = LIMIT_AGAIN_MS;
	limit->found_wait_ms = LIMIT_BUSY_MS;
	limit->brief_wait_ms = LIMIT_BRIEF_MS;
	limit_slots(limit, slots);
}

/* Keep the current limit if the slot count is temporarily unknown. */
void
limit_slots(struct limit *limit, unsigned int slots)
{
	limit->slots = (uint16_t)(slots < LIMIT_MAX ? slots : LIMIT_MAX);
	if (slots > 0)
		limit->value = limit->slots;
}

/* Set a learned limit.  It is ignored if the slot count is known. */
static void
set_limit(struct limit *limit, float value)
{
	if (limit->slots != 0)
		return;
	limit->fell |= value < limit->value;
	limit->value = value < 1 ? 1 : value > LIMIT_MAX ? LIMIT_MAX : value;
}

void
limit_known(struct limit *limit, unsigned int value)
{
	set_limit(limit, (float)value);
}

void
limit_restarted(struct limit *limit)
{
	set_limit(limit, (float)limit_now(limit) / 2);
	limit->fell = false;
	limit->found = limit->most_running = limit->server->most_running = 0;
	limit->back = limit->slowdown = limit->mean_n = 0;
	limit->windows = limit->mean_ms = 0;
	limit->spread_n = limit->spread_ms = 0;
	limit->best_speed = limit->best_n = limit->good = 0;
	limit->wait_ms = LIMIT_AGAIN_MS;
	limit->found_wait_ms = LIMIT_BUSY_MS;
	limit->brief_wait_ms = LIMIT_BRIEF_MS;
}

unsigned int
limit_of_server(const struct limit *limit)
{
	return limit->value < 1 ? 1 : (unsigned int)(limit->value + 0.5f);
}

unsigned int
limit_now(const struct limit *limit)
{
	unsigned int max = limit_of_server(limit);

	return limit->slots == 0 && limit->found > 0 && limit->found < max ?
	    limit->found : max;
}

void
limit_given(struct limit *limit, unsigned int in_flight)
{
	if (limit->peak < in_flight)
		limit->peak = (uint16_t)in_flight;
}

/* Return the end of the current delay, and double the delay for next time. */
static int64_t
extend_delay(int64_t *wait_ms, int64_t now_ms)
{
	int64_t until_ms = now_ms + *wait_ms;

	*wait_ms = 2 * *wait_ms >= LIMIT_AGAIN_MAX_MS ? LIMIT_AGAIN_MAX_MS :
	    2 * *wait_ms;
	return until_ms;
}

/* Record an observed slot count.  A higher count is retried only rarely. */
static void
record_slots(struct limit *limit, unsigned int slots, int64_t *wait_ms,
    int64_t now_ms)
{
	/* Extend the delay only once for concurrent observations. */
	if (limit->found == 0 || now_ms >= limit->found_again_ms)
		limit->found_again_ms = extend_delay(wait_ms, now_ms);
	else if (slots > limit->found)
		return;
	limit->found = (uint16_t)(slots < 1 ? 1 : slots);
}

void
limit_count_time(struct limit *limit, int64_t now_ms)
{
	struct limit_server *server = limit->server;

	server->shared_ms += (double)server->running *
	    (double)(now_ms - server->shared_at_ms);
	if (server->in_flight > server->running)
		server->prompting_ms += now_ms - server->shared_at_ms;
	server->shared_at_ms = now_ms;
	limit->server_peak = MAX(server->in_flight, limit->server_peak);
	if (limit->server_running_peak < server->running)
		limit->server_running_peak = server->running;
	/* Every model is always allowed one request, so do not count those. */
	if (limit->counted_peak + server->singles < server->in_flight)
		limit->counted_peak = (uint16_t)(server->in_flight -
		    server->singles);
}

void
limit_skip(struct limit *limit, struct limit_mark *mark, uint32_t tokens,
    int64_t now_ms)
{
	limit_count_time(limit, now_ms);
	mark->at_ms = now_ms;
	mark->shared_ms = limit->server->shared_ms;
	mark->tokens = tokens;
}

void
limit_runs(struct limit *limit, struct limit_mark *mark, int64_t now_ms)
{
	limit_skip(limit, mark, 0, now_ms);
	mark->runs = true;
	limit->running++;
	limit->server->running++;
	limit->running_peak = MAX(limit->running, limit->running_peak);
	limit->most_running = MAX(limit->running, limit->most_running);
	limit->server->most_running = MAX(limit->server->running,
	    limit->server->most_running);
}

void
limit_stops(struct limit *limit, struct limit_mark *mark, int64_t now_ms)
{
	if (!mark->runs)
		return;
	limit_count_time(limit, now_ms);
	mark->runs = false;
	limit->running--;
	limit->server->running--;
	limit->stopped_ms = now_ms;
}

/*
 * Estimate the slowdown by linear regression of the TPOT on n over recent
 * windows.  If n hardly varies, bias the slope towards zero, so that the limit
 * can grow and produce more data.
 */
static void
learn_slowdown(struct limit *limit, float n, float tpot_ms)
{
	float weight, off_n, off_ms, slope, alone_ms;

	limit->windows = limit->windows * SLOWDOWN_KEPT + 1;
	weight = 1 / limit->windows;
	off_n = n - limit->mean_n;
	off_ms = tpot_ms - limit->mean_ms;
	limit->mean_n += weight * off_n;
	limit->mean_ms += weight * off_ms;
	limit->spread_n = (1 - weight) * (limit->spread_n +
	    weight * off_n * off_n);
	limit->spread_ms = (1 - weight) * (limit->spread_ms +
	    weight * off_n * off_ms);
	slope = limit->spread_ms / (limit->spread_n + FLAT * limit->mean_n *
	    limit->mean_n);
	alone_ms = limit->mean_ms - slope * (limit->mean_n - 1);
	limit->slowdown = slope <= 0 ? 0 : alone_ms <= 0 ||
	    slope > SLOWDOWN_MAX * alone_ms ? SLOWDOWN_MAX : slope / alone_ms;
}

/* Predict the TPOT with n streams. */
static float
expected_tpot_ms(const struct limit *limit, float n)
{
	return limit->mean_ms * (1 + limit->slowdown * (n - 1)) /
	    (1 + limit->slowdown * (limit->mean_n - 1));
}

static float
peak_concurrency(const struct limit *limit)
{
	uint16_t max = limit->server_peak > limit->server_running_peak ?
	    limit->server_peak : limit->server_running_peak;

	return max > limit->peak ? max : limit->peak;
}

/*
 * Return whether the window was overloaded.  That is so if n is above its best
 * value and throughput is lower, or if n exceeds every good value, throughput
 * has not improved and the TPOT is well above the prediction.
 */
static bool
is_worse(const struct limit *limit, float n, float tpot_ms)
{
	/* A limit of 1 would queue every request behind one slow stream. */
	if (n < CROWDED)
		return false;
	if (n > limit->best_n * (1 + MORE_STREAMS / 2) &&
	    n / tpot_ms < WORSE * limit->best_speed)
		return true;
	return limit->mean_n > 0 && peak_concurrency(limit) > limit->good &&
	    WORSE * tpot_ms > expected_tpot_ms(limit, n) &&
	    n / tpot_ms < limit->good / expected_tpot_ms(limit, limit->good);
}

/* Lower the limit to its last good value, but by no more than half. */
static void
fall_back(struct limit *limit, int64_t *wait_ms, int64_t now_ms)
{
	float max = peak_concurrency(limit);

	if (limit->good >= max)
		limit->good = (float)(int)(limit->best_n + 0.9f);
	if (limit->good < limit->value / 2)
		limit->good = limit->value / 2;
	limit->back = limit->good < 1 ? 1 : limit->good;
	limit->too_many = max > limit->back + 1 ? max : limit->back + 1;
	limit->again_ms = extend_delay(wait_ms, now_ms);
	limit->worse = 0;
	set_limit(limit, limit->back);
}

static void
learn_best(struct limit *limit, float n, float tpot_ms)
{
	float whole_n = (float)(int)(n + 0.5f), speed = n / tpot_ms;

	limit->good = MAX(whole_n, limit->good);
	if (speed > limit->best_speed) {
		limit->best_speed = speed;
		limit->best_n = n;
		/*
		 * The stream count that caused an overload now performs well.
		 */
		if (limit->back > 0 && n > limit->too_many) {
			limit->back = 0;
			limit->wait_ms = LIMIT_AGAIN_MS;
		}
	} else if (n > limit->best_n * (1 - MORE_STREAMS))
		/* Follow gradual changes in the machine's speed. */
		limit->best_speed += BEST_WEIGHT * (speed - limit->best_speed);
}

/*
 * Detect delayed feedback, as from non-streaming responses counted at the end.
 */
static bool
is_late(const struct limit *limit, int64_t now_ms)
{
	return now_ms - limit->since_ms > LATE_MS;
}

/* Return whether the requests in flight nearly reached the limit. */
static bool
is_full(const struct limit *limit)
{
	return peak_concurrency(limit) >=
	    USED * (float)limit_of_server(limit) ||
	    (limit->found > 0 &&
	    (float)limit->peak >= USED * (float)limit->found);
}

/*
 * Return whether the limit was reached and the requests ran without queueing.
 */
static bool
is_used_up(const struct limit *limit)
{
	if (!is_full(limit))
		return false;
	return (float)limit->server_running_peak >=
	    RUN * (float)limit_of_server(limit) || (limit->firsts > 0 &&
	    (limit->late + limit->waited) * 10 <= limit->firsts);
}

/*
 * Raise the limit.  With delayed feedback, stay close to the last good value.
 */
static void
grow_limit(struct limit *limit, float right, int64_t now_ms)
{
	bool late = is_late(limit, now_ms);
	float value = limit->value;

	if (right > FAR * limit->value)
		value *= GROW_FAR;
	else if (late)
		value++;
	else
		value *= GROW;
	/* Responses that end at their first token never yield a good value. */
	if (late && limit->tokens > 0 && value > limit->good + LATE_MORE &&
	    rule_is_on(RULE_LATE_MORE))
		value = limit->good + LATE_MORE;
	if (limit->back > 0 && value > limit->back) {
		value = limit->value + 1 > limit->back ? limit->value + 1 :
		    limit->back;
		if (now_ms < limit->again_ms && value >= limit->too_many)
			value = limit->too_many - 1;
	}
	value = MIN(right, value);
	if (value > limit->value)
		set_limit(limit, value);
}

/* Return whether requests had to queue inside the server. */
static bool
has_waited(const struct limit *limit)
{
	return limit->slots == 0 && limit->firsts > 0 &&
	    limit->waited == limit->firsts &&
	    limit->running_peak < limit->peak && is_full(limit);
}

/* Compute the ideal limit from the current estimates. */
static float
ideal_limit(const struct limit *limit, const struct limit_wanted *wanted,
    float n, float tpot_ms)
{
	double slowdown = (double)limit->slowdown, right;
	double alone_ms = (double)tpot_ms / (1 + slowdown * ((double)n - 1));
	double allowed_ms = ALONE_FACTOR * alone_ms;

	allowed_ms = MAX(wanted->tpot_ms, allowed_ms);
	right = 1 + (allowed_ms / alone_ms - 1) / slowdown;
	return slowdown > 0 && right < LIMIT_MAX ? (float)right : LIMIT_MAX;
}

/*
 * Return whether more requests ran than the limit allows.  If the limit has
 * never fallen, ignore the excess: another model has found a higher limit,
 * which may be right for this model too.
 */
static bool
has_too_many(const struct limit *limit)
{
	unsigned int max = limit_of_server(limit);

	return limit->fell && limit->slots == 0 && limit->peak > 1 &&
	    (limit->peak > max || limit->counted_peak > max);
}

/*
 * Raise a limit that has fallen, e.g. for late first tokens, if the TPOT meets
 * the target under the other models' load.  That load is then not the cause.
 */
static void
follow_others(struct limit *limit, const struct limit_wanted *wanted,
    float tpot_ms, int64_t now_ms)
{
	float max = BESIDE * (float)limit->counted_peak;
	float value = limit->value + 1;

	if (limit->peak <= limit_of_server(limit) &&
	    rule_is_on(RULE_FOLLOW_OTHERS) &&
	    now_ms - limit->changed_ms >= BESIDE_MS &&
	    (double)tpot_ms <= wanted->tpot_ms && limit->value + 0.5f < max)
		set_limit(limit, value < max ? value : max);
}

static void
judge_window(struct limit *limit, const struct limit_wanted *wanted,
    int64_t now_ms)
{
	float time_ms = limit->time_ms < 1 ? 1 : limit->time_ms;
	float n = limit->beside_ms / time_ms, tpot_ms = time_ms / limit->tokens;
	float prompting = (float)(limit->server->prompting_ms -
	    limit->from_prompting_ms) / (float)(now_ms - limit->from_ms + 1);
	float right, enough = (float)limit->server->most_running + 1;

	n = MAX(1, n);
	/* Let the excess requests finish before judging the limit. */
	if (has_too_many(limit)) {
		follow_others(limit, wanted, tpot_ms, now_ms);
		return;
	}
	/* Prompts stall the streams at any limit, so discount their time. */
	if (is_worse(limit, n, tpot_ms * fmaxf(1 - prompting, 0.01f))) {
		if (++limit->worse >= WORSE_WINDOWS || is_late(limit, now_ms) ||
		    (n / tpot_ms < FAR_WORSE * limit->best_speed &&
		    rule_is_on(RULE_FAR_WORSE)))
			fall_back(limit, (double)tpot_ms > wanted->tpot_ms ?
			    &limit->wait_ms : &limit->brief_wait_ms, now_ms);
		return;
	}
	limit->worse = 0;
	learn_best(limit, n, tpot_ms);
	learn_slowdown(limit, n, tpot_ms);
	right = ideal_limit(limit, wanted, n, tpot_ms);
	if (has_waited(limit) && rule_is_on(RULE_WAITED))
		record_slots(limit, limit->running_peak, &limit->brief_wait_ms,
		    now_ms);
	else if (prompting > ALWAYS && limit->value >= enough &&
	    rule_is_on(RULE_ALWAYS_PROMPTING))
		/* Further requests would only wait inside the server. */
		set_limit(limit, MIN(enough, MAX(right, FALL * limit->value)));
	else if (limit->value > right)
		set_limit(limit, right > FALL * limit->value ? right :
		    FALL * limit->value);
	else if (is_used_up(limit))
		grow_limit(limit, right, now_ms);
	if (limit->found > 0 && now_ms >= limit->found_again_ms &&
	    limit->running_peak >= limit->found)
		limit->found++;
}

static void
begin_window(struct limit *limit, int64_t now_ms)
{
	limit->from_ms = limit->since_ms = now_ms;
	limit->from_prompting_ms = limit->server->prompting_ms;
	limit->time_ms = limit->beside_ms = limit->tokens = 0;
	limit->firsts = limit->late = limit->waited = 0;
	limit->peak = limit->running_peak = limit->running;
	limit->server_peak = limit->server_running_peak =
	    limit->server->running;
	limit->counted_peak = 0;
}

/*
 * Return whether a sample that began at since_ms counts in the current window.
 * A long sample counts if it began after the limit last changed.
 */
static bool
is_in_window(const struct limit *limit, int64_t since_ms, int64_t now_ms)
{
	return since_ms >= (now_ms - since_ms > LATE_MS ? limit->changed_ms :
	    limit->from_ms);
}

void
limit_tokens(struct limit *limit, const struct limit_wanted *wanted,
    struct limit_mark *mark, uint32_t tokens, int64_t now_ms)
{
	struct limit_mark before = *mark;
	unsigned int value = limit_of_server(limit);

	limit_skip(limit, mark, tokens, now_ms);
	if (tokens < before.tokens ||
	    !is_in_window(limit, before.at_ms, now_ms))
		return;
	limit->since_ms = MIN(before.at_ms, limit->since_ms);
	limit->tokens += (float)(tokens - before.tokens);
	limit->time_ms += (float)(now_ms - before.at_ms);
	limit->beside_ms += (float)(mark->shared_ms - before.shared_ms);
	if (now_ms - limit->from_ms < LIMIT_WINDOW_MS || limit->tokens <
	    LIMIT_TOKENS_MIN + (float)limit->running)
		return;
	judge_window(limit, wanted, now_ms);
	if (limit_of_server(limit) != value)
		limit->changed_ms = now_ms;
	begin_window(limit, now_ms);
}

static void
lower_limit(struct limit *limit, int64_t now_ms)
{
	limit->fell_ms = now_ms;
	set_limit(limit, FALL_LATE * limit->value);
}

void
limit_first(struct limit *limit, const struct limit_wanted *wanted,
    double ttft_ms, double prompt_ms, bool had_slot,
    int64_t dispatched_ms, int64_t now_ms)
{
	bool late;

	limit->firsts++;
	limit->waited += !had_slot && limit->stopped_ms > dispatched_ms &&
	    ttft_ms > WAITED_MS + WAITED * prompt_ms;
	late = ttft_ms > wanted->ttft_ms + 2 * prompt_ms;
	limit->late += late;
	if (dispatched_ms < limit->fell_ms)
		return;
	limit->first_count++;
	limit->first_late += late;
	if (now_ms - limit->first_from_ms < LIMIT_FIRSTS_MS ||
	    limit->first_count < LIMIT_FIRSTS_MIN)
		return;
	/* If over 10% are late, the 90th percentile misses the target. */
	if (limit->first_late * 10 > limit->first_count)
		lower_limit(limit, now_ms);
	else if (now_ms - limit->from_ms > LIMIT_FIRSTS_MS && is_used_up(limit))
		/*
		 * Very short responses never fill a window, so raise the limit
		 * here.
		 */
		grow_limit(limit, LIMIT_MAX, now_ms);
	limit->first_from_ms = now_ms;
	limit->first_count = limit->first_late = 0;
}

void
limit_refused(struct limit *limit, unsigned int in_flight,
    int64_t dispatched_ms, int64_t now_ms)
{
	/*
	 * If the server now refuses with even fewer requests in flight, its
	 * slot count is not the cause.
	 */
	bool again = limit_is_refusing(limit, now_ms) &&
	    dispatched_ms > limit->refused_ms && in_flight < limit->found;

	if (again) {
		limit->found = 0;
		limit->refused = false;
		limit->found_wait_ms = LIMIT_BUSY_MS;
	}
	if (again || now_ms < limit->closed_ms)
		limit->closed_ms = now_ms + LIMIT_CLOSED_MS;
	else if (in_flight > 0) {
		limit->refused = true;
		limit->refused_ms = now_ms;
		record_slots(limit, in_flight, &limit->found_wait_ms, now_ms);
	}
}

bool
limit_is_refusing(const struct limit *limit, int64_t now_ms)
{
	return limit->refused && limit->found > 0 &&
	    now_ms < limit->found_again_ms;
}

void
limit_timed_out(struct limit *limit, int64_t now_ms)
{
	if (now_ms - limit->fell_ms >= LIMIT_FIRSTS_MS)
		lower_limit(limit, now_ms);
}
