/*
 * open-load [OPTION...] PORT: send generation requests to 127.0.0.1 and print
 * their outcomes as one JSON object.  Either -r or -c is required.
 *
 *	-r RATE		requests per second, regardless of the responses
 *	-c CLIENTS	concurrent clients, each with one request at a time
 *	-t SECONDS	start no requests after this time (default 5, or no
 *			limit with -n or -e)
 *	-e FILE		start no more requests once FILE exists
 *	-n COUNT	start at most COUNT requests
 *	-p PATH		a path from answer.c (default /api/generate)
 *	-m MODEL	the model (default mock)
 *	-k TOKENS	tokens per response (default 8)
 *	-g GAP_MS	time between tokens (default 0)
 *	-w		request non-streaming responses
 *	-f BYTES	pad the prompt
 *	-1		send one request per connection
 *	-I SECONDS	close a connection that has been idle for this long
 *	-b BYTES	read each response at this many bytes per second
 *	-s		use TLS
 *	-H HEADER	add the header "Name: value"
 *	-T SECONDS	inactivity timeout (default 10)
 *	-L		apply -T to the whole request
 *	-i ID		id of the first request (default 1)
 *	-o FILE		write a ledger: ID, OUTCOME, STATUS, BACKEND, the times
 *			of the start, first byte and end, in us, and TOKENS for
 *			each request; see ledger.py
 */
#include "load/load.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "bench/samples.h"

#define SLOW_ROUNDS	10	/* per second */

/* An evenly spaced sample of all latencies. */
struct series {
	struct samples	samples;
	uint64_t	seen;
	uint64_t	every;
};

struct run {
	struct load	 load;		/* must be first; see load_done() */
	uv_timer_t	 pace;
	uv_timer_t	 slow;
	uv_prepare_t	 prepare;
	FILE		*log;
	double		 rate;		/* 0 if -c is used */
	unsigned int	 clients;
	double		 seconds;
	uint64_t	 count;		/* request limit */
	uint64_t	 first_id;
	const char	*stop_file;

	double		 began_us;
	double		 ended_us;
	uint64_t	 asked;
	uint64_t	 due;		/* requests to start now */
	uint64_t	 running;
	uint64_t	 stray;
	uint64_t	 outcomes[OUTCOME_COUNT];
	struct series	 first;
	struct series	 whole;
};

static const char *const outcome_names[] = {
#define OUTCOME(name, help)	#name,
	OUTCOMES
#undef OUTCOME
};

static void
keep(struct series *series, double us)
{
	struct samples *samples = &series->samples;
	uint32_t i;

	if (series->every == 0)
		series->every = 1;
	if (series->seen++ % series->every != 0)
		return;
	if (samples->count == SAMPLES_MAX) {
		for (i = 0; i < SAMPLES_MAX / 2; i++)
			samples->us[i] = samples->us[2 * i];
		samples->count = SAMPLES_MAX / 2;
		series->every *= 2;
	}
	samples_keep(samples, us);
}

void
load_stray(struct load *load)
{
	((struct run *)load)->stray++;
}

void
load_done(struct load *load, const struct line *line, enum outcome outcome)
{
	struct run *run = (struct run *)load;
	double now = samples_now_us();

	run->running--;
	run->due += run->rate == 0;
	run->outcomes[outcome]++;
	run->ended_us = now;
	if (outcome == OUTCOME_answered) {
		keep(&run->whole, now - line->began_us);
		keep(&run->first, line->first_us - line->began_us);
	}
	if (run->log != NULL)
		fprintf(run->log, "%" PRIu64 " %s %d %s %.0f %.0f %.0f %"
		    PRIu32 "\n", line->check.answer.id, outcome_names[outcome],
		    line->parser.status_code, line->check.answer.backend,
		    line->began_us, line->first_us, now,
		    check_tokens(&line->check));
}

static bool
is_over(const struct run *run)
{
	return run->asked == run->count ||
	    samples_now_us() - run->began_us > run->seconds * 1e6;
}

static void
finish(struct run *run)
{
	uv_timer_stop(&run->pace);
	uv_timer_stop(&run->slow);
	uv_prepare_stop(&run->prepare);
	lines_end(&run->load, OUTCOME_silent);
}

static void
on_prepare(uv_prepare_t *prepare)
{
	struct run *run = prepare->data;

	for (; run->due > 0 && !is_over(run); run->due--) {
		run->running++;
		line_ask(&run->load, run->first_id + run->asked++);
	}
	if (run->running == 0 && is_over(run))
		finish(run);
}

static void
on_pace(uv_timer_t *timer)
{
	struct run *run = timer->data;
	double passed = samples_now_us() - run->began_us;
	uint64_t wanted = (uint64_t)(run->rate * passed / 1e6) + 1;

	if (run->rate > 0)
		run->due = wanted > run->asked ? wanted - run->asked : 0;
}

static void
on_slow(uv_timer_t *timer)
{
	struct run *run = timer->data;

	if (run->stop_file != NULL && access(run->stop_file, F_OK) == 0)
		run->count = run->asked;
	lines_go_on(&run->load);
}

static void
print(struct run *run)
{
	double seconds = (run->ended_us - run->began_us) / 1e6;
	size_t i;

	printf("{\"asked\":%" PRIu64, run->asked);
	for (i = 0; i < OUTCOME_COUNT; i++)
		printf(",\"%s\":%" PRIu64, outcome_names[i],
		    run->outcomes[i]);
	printf(",\"stray\":%" PRIu64 ",\"seconds\":%.3f,\"rate\":%.1f",
	    run->stray, seconds,
	    (double)run->outcomes[OUTCOME_answered] / seconds);
	if (run->whole.samples.count > 0)
		printf(",\"first_p50\":%.0f,\"first_p99\":%.0f,\"p50\":%.0f,"
		    "\"p99\":%.0f",
		    samples_percentile(&run->first.samples, 0.50),
		    samples_percentile(&run->first.samples, 0.99),
		    samples_percentile(&run->whole.samples, 0.50),
		    samples_percentile(&run->whole.samples, 0.99));
	puts("}");
}

static void
add_header(struct load *load, const char *header)
{
	char *all;

	if (asprintf(&all, "%s%s\r\n", load->headers, header) == -1)
		abort();
	load->headers = all;
}

static void
open_log(struct run *run, const char *path)
{
	run->log = fopen(path, "w");
	if (run->log == NULL) {
		perror(path);
		exit(1);
	}
	/* A test may follow the ledger while the load runs. */
	setlinebuf(run->log);
}

/* Apply an option that describes the request.  Returns false for others. */
static bool
read_request_option(struct load *load, int option)
{
	switch (option) {
	case 'p':	load->path = optarg; break;
	case 'm':	load->model = optarg; break;
	case 'k':	load->answer.tokens = (uint32_t)atoi(optarg); break;
	case 'g':	load->answer.gap_ms = (uint32_t)atoi(optarg); break;
	case 'w':	load->answer.stream = false; break;
	case 'f':	load->filler = (size_t)atol(optarg); break;
	case '1':	load->keeps = false; break;
	case 'I':	load->idle_us = atof(optarg) * 1e6; break;
	case 'b':	load->slow_bytes = (size_t)atol(optarg) /
			    SLOW_ROUNDS; break;
	case 's':	load->tls = SSL_CTX_new(TLS_client_method()); break;
	case 'H':	add_header(load, optarg); break;
	case 'T':	load->patience_ms = (uint64_t)(atof(optarg) * 1e3);
			break;
	case 'L':	load->leaves = true; break;
	default:	return false;
	}
	return true;
}

static int
read_options(struct run *run, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv,
	    "r:c:t:e:n:p:m:k:g:wf:1I:b:sH:T:Li:o:")) != -1)
		switch (option) {
		case 'r':	run->rate = atof(optarg); break;
		case 'c':	run->clients = (unsigned int)atoi(optarg);
				break;
		case 't':	run->seconds = atof(optarg); break;
		case 'e':	run->stop_file = optarg; break;
		case 'n':	run->count = strtoull(optarg, NULL, 10); break;
		case 'i':	run->first_id = strtoull(optarg, NULL, 10);
				break;
		case 'o':	open_log(run, optarg); break;
		default:
			if (!read_request_option(&run->load, option))
				return -1;
		}
	if (run->seconds < 0)
		run->seconds = run->stop_file != NULL ||
		    run->count != UINT64_MAX ? INFINITY : 5;
	run->load.answer.form = answer_form(run->load.path);
	run->load.address.sin_family = AF_INET;
	run->load.address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (optind + 1 == argc)
		run->load.address.sin_port = htons((uint16_t)atoi(
		    argv[optind]));
	return optind + 1 == argc && run->load.answer.form != NULL &&
	    (run->rate > 0) != (run->clients > 0) ? 0 : -1;
}

static void
go(struct run *run)
{
	uv_loop_t *loop = &run->load.loop;

	uv_loop_init(loop);
	TAILQ_INIT(&run->load.lines);
	TAILQ_INIT(&run->load.idle);
	uv_timer_init(loop, &run->pace);
	uv_timer_init(loop, &run->slow);
	uv_prepare_init(loop, &run->prepare);
	run->pace.data = run->slow.data = run->prepare.data = run;
	run->began_us = samples_now_us();
	run->due = run->clients;
	/* Wake about twice per request, and at most once a millisecond. */
	if (run->rate > 0)
		uv_timer_start(&run->pace, on_pace, 0,
		    1 + (uint64_t)(500 / run->rate));
	uv_timer_start(&run->slow, on_slow, 0, 1000 / SLOW_ROUNDS);
	uv_prepare_start(&run->prepare, on_prepare);
	uv_run(loop, UV_RUN_DEFAULT);
}

int
main(int argc, char **argv)
{
	static struct run run = {
		.load = { .path = "/api/generate", .model = "mock",
		    .headers = "", .keeps = true, .patience_ms = 10000,
		    .answer = { .tokens = 8, .stream = true } },
		.seconds = -1, .count = UINT64_MAX, .first_id = 1,
	};
	struct rlimit files;

	if (read_options(&run, argc, argv) != 0) {
		fputs("usage: open-load -r RATE|-c CLIENTS [OPTION...] PORT\n"
		    "The options stand in tests/load/load.c.\n", stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	go(&run);
	print(&run);
	if (run.log != NULL && fclose(run.log) != 0)
		return 1;
	return 0;
}
