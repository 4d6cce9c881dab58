/*
 * Replay a window of a trace through a proxy in real time, and print the score
 * as a JSON object.  run.sh starts this program and the proxies.
 *
 * The proxy listens on PORT, and this process provides the mock servers on the
 * following ports.  Once they listen, it prints "ready KIND SERVERS MODELS".
 * It starts the replay when it receives SIGUSR1.
 *
 * -L lists the scenes, and -p prints the window's requests without sending
 * them.
 */
#include <err.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#include "lib/util.h"
#include "tests/bench/replay/client.h"
#include "tests/bench/replay/mock.h"

struct options {
	const struct scene *scene;
	double		 load, compression;
	size_t		 count;
	size_t		 window, windows;
	bool		 prints;
	int		 port;
};

static struct mock mocks[SCENE_SERVERS];

_Noreturn static void
usage(void)
{
	errx(EX_USAGE, "usage: bench-replay [-Lp] [-s SCENE] [-l LOAD] "
	    "[-c COMPRESSION] [-n REQUESTS] [-w WINDOW] [-W WINDOWS] "
	    "TRACE PORT");
}

static double
read_number(const char *name, const char *text, double least, double most)
{
	char *end;
	double number = strtod(text, &end);

	if (end == text || *end != '\0' || !(number >= least && number <= most))
		errx(EX_USAGE, "invalid %s \"%s\": expected a number from %g "
		    "to %g", name, text, least, most);
	return number;
}

static void
list_scenes(FILE *file)
{
	const struct scene *scene;

	for (scene = scenes; scene->name != NULL; scene++)
		fprintf(file, "%s%c", scene->name,
		    scene[1].name != NULL ? ' ' : '\n');
}

static const struct scene *
read_scene(const char *name)
{
	const struct scene *scene = scene_find(name);

	if (scene != NULL)
		return scene;
	fprintf(stderr, "bench-replay: invalid scene \"%s\": expected one of ",
	    name);
	list_scenes(stderr);
	exit(EX_USAGE);
}

static void
read_options(struct options *options, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "Lps:l:c:n:w:W:")) != -1)
		switch (option) {
		case 'L':
			list_scenes(stdout);
			exit(EX_OK);
		case 'p':
			options->prints = true;
			break;
		case 's':
			options->scene = read_scene(optarg);
			break;
		case 'l':
			options->load = read_number("load", optarg, 0.01, 10);
			break;
		case 'c':
			options->compression = read_number("compression",
			    optarg, 1, 1000);
			break;
		case 'n':
			options->count = (size_t)read_number("request count",
			    optarg, 2, 1e6);
			break;
		case 'w':
			options->window = (size_t)read_number("window", optarg,
			    1, 1000);
			break;
		case 'W':
			options->windows = (size_t)read_number("window count",
			    optarg, 1, 1000);
			break;
		default:
			usage();
		}
	if (optind + 2 != argc || options->window > options->windows)
		usage();
	options->port = (int)read_number("port", argv[optind + 1], 1,
	    UINT16_MAX - SCENE_SERVERS);
}

/* The windows follow each other, and overlap if the trace is too short. */
static void
prepare(struct replay *replay, struct trace *trace, const char *path,
    const struct options *options)
{
	size_t count;

	trace_read(trace, path, options->count * options->windows);
	count = MIN(options->count, trace->count);
	replay_init(replay, options->scene, trace, (trace->count - count) *
	    (options->window - 1) / MAX(options->windows - 1, 1), count,
	    options->load, options->compression);
}

/* Print the time, the token counts, the conversation and the blocks. */
static void
print_requests(const struct replay *replay)
{
	const struct trace_request *request;
	size_t i, block;

	for (i = 0; i < replay->count; i++) {
		request = replay->arrivals[i].request;
		printf("%.1f %u %u %u", request->at_ms, request->prompt_tokens,
		    request->output_tokens, request->session);
		for (block = 0; block < request->block_count; block++)
			printf("%c%u", block == 0 ? ' ' : ',',
			    request->blocks[block]);
		putchar('\n');
	}
}

static void
on_start(uv_signal_t *handle, int number)
{
	(void)number;
	uv_stop(handle->loop);
}

static void
on_failure(struct alarm *alarm)
{
	(void)alarm;
	mock_kill(&mocks[0]);
}

static void
print_score(const struct replay *replay)
{
	struct score score = replay_score(replay);

	printf("{\"goodput\":%.4f,\"served\":%.4f,\"p50_ms\":%.1f,"
	    "\"p99_ms\":%.1f,\"hit_rate\":%.4f,\"target_ms\":%.1f,"
	    "\"seconds\":%.1f,\"late_p99_ms\":%u,\"late_max_ms\":%u}\n",
	    score.goodput, score.served, score.p50_ms, score.p99_ms,
	    score.hit_rate, replay->first_target_ms,
	    replay->arrivals[replay->count - 1].at_ms / MS_PER_S,
	    alarm_lateness_ms(0.99), alarm_lateness_ms(1));
}

int
main(int argc, char **argv)
{
	static struct trace trace;
	static struct replay replay;
	static struct alarm failure;
	static uv_signal_t start;
	struct options options = {
		.scene = scenes, .load = 0.7, .compression = 10, .count = 2000,
		.window = 1, .windows = 1
	};
	unsigned int i;

	read_options(&options, argc, argv);
	prepare(&replay, &trace, argv[optind], &options);
	if (options.prints) {
		print_requests(&replay);
		return 0;
	}
	signal(SIGPIPE, SIG_IGN);
	for (i = 0; i < SCENE_SERVERS; i++)
		mock_start(&mocks[i], &replay, i, options.port + 1 + (int)i);
	uv_signal_init(uv_default_loop(), &start);
	uv_signal_start(&start, on_start, SIGUSR1);
	printf("ready %s %d %u\n", replay.scene->ollama ? "ollama" :
	    "llama-server", SCENE_SERVERS, replay.scene->models);
	fflush(stdout);
	uv_run(uv_default_loop(), UV_RUN_DEFAULT);

	alarm_init(&failure, on_failure);
	alarm_set(&failure, alarm_now_ms() + replay.fails_ms);
	client_run(&replay, options.port);
	print_score(&replay);
	return 0;
}
