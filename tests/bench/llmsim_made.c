#include "tests/bench/llmsim_made.h"

#include <math.h>

#define ROWS	LLMSIM_MADE_ROWS
#define ROW_S	10.0

struct making {
	uint64_t		 random;
	bool			 healthy;
	struct llmsim_row	*rows;
	double			 work[ROWS];	/* GPU load, 0 to 1 */
};

/* SplitMix64 (Steele, Lea and Flood 2014). */
double
llmsim_between(uint64_t *state, double low, double high)
{
	uint64_t z = *state += UINT64_C(0x9e3779b97f4a7c15);

	z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
	return low + (high - low) * (double)((z ^ z >> 31) >> 11) * 0x1p-53;
}

static double
between(struct making *making, double low, double high)
{
	return llmsim_between(&making->random, low, high);
}

/* Return a log-uniform random number from low to high. */
static double
scale(struct making *making, double low, double high)
{
	return exp(between(making, log(low), log(high)));
}

static bool
chance(struct making *making, double probability)
{
	return between(making, 0, 1) < probability;
}

/* Return an approximately normal random number with standard deviation 1. */
static double
noise(struct making *making)
{
	double sum = 0;
	int i;

	for (i = 0; i < 3; i++)
		sum += between(making, -1, 1);
	return sum;
}

/* Generate a level that changes about every mean_s, taking up to move_s. */
static void
make_levels(struct making *making, double *level, double low, double high,
    double mean_s, double move_s)
{
	double now = between(making, low, high), pace = 0;
	int i, left = 0;

	for (i = 0; i < ROWS; i++) {
		if (left == 0 && chance(making, ROW_S / mean_s)) {
			left = (int)(scale(making, ROW_S, move_s) / ROW_S);
			pace = (between(making, low, high) - now) / left;
		}
		if (left > 0) {
			now += pace;
			left--;
		}
		level[i] = now;
	}
}

/*
 * Generate a ramp from 0 to just above 1 over about one horizon, or all zeros.
 */
static void
make_decay(struct making *making, double *part, double horizon_s)
{
	const int half = ROWS / 2, eighth = ROWS / 8;
	double rows = fmin(scale(making, 0.3, 4) * horizon_s / ROW_S, half);
	double power = scale(making, 0.8, 2.2);
	double begin = between(making, eighth, ROWS - 1.1 * rows);
	bool fails = !making->healthy && chance(making, 0.5);
	int i;

	for (i = 0; i < ROWS; i++)
		part[i] = fails && i > begin && i < begin + rows + 20 ?
		    pow((i - begin) / rows, power) : 0;
}

/* Generate a usage percentage that may leak until it reaches 100. */
static void
make_use(struct making *making, enum llmsim_part part, size_t metric,
    double horizon_s, double swing)
{
	static double level[ROWS], leak[ROWS];
	double high = between(making, 40, 93), jitter = scale(making, 0.02, 1);
	double wander = 0, value;
	int i;

	make_levels(making, level, fmax(5, high - swing * scale(making, 0.1,
	    1)), high, scale(making, 0.5, 8) * fmin(horizon_s, 1800),
	    horizon_s / 7);
	make_decay(making, leak, horizon_s);
	for (i = 0; i < ROWS; i++) {
		wander = 0.9 * wander + 0.4 * jitter * noise(making);
		value = level[i] + leak[i] * (99 - level[i]) +
		    wander * swing / 100;
		making->rows[i].value[part][metric] = fmin(value, 100);
	}
}

static void
make_gpu(struct making *making)
{
	static double decay[ROWS];
	double cool = between(making, 28, 45), hot = between(making, 58, 83);
	double lag_s = scale(making, 20, 150), heat = cool, work, *gpu;
	int i;

	make_decay(making, decay, 900);
	for (i = 0; i < ROWS; i++) {
		gpu = making->rows[i].value[LLMSIM_GPU];
		work = fmax(0, fmin(1, making->work[i] + 0.05 * noise(making)));
		heat += (cool + work * (hot - cool) + decay[i] * (92 - cool -
		    making->work[i] * (hot - cool)) - heat) *
		    -expm1(-ROW_S / lag_s);
		gpu[DETECT_DEVICE_busy] = 100 * work;
		gpu[DETECT_DEVICE_power] = 50 + 300 * work;
		gpu[DETECT_DEVICE_temperature] = round(heat +
		    0.4 * noise(making));
		gpu[DETECT_DEVICE_lost] = 0;
	}
}

/*
 * Generate a backend.  Batching slows each token, and long prompts occur
 * occasionally.  It fails by slowing down or by getting more requests than it
 * has slots.
 */
static void
make_backend(struct making *making)
{
	static double prompts[ROWS], decay[ROWS];
	double slots = scale(making, 2, 40), batching = between(making, 0, 0.8);
	double ttft = scale(making, 80, 2000);
	double spread = scale(making, 0.05, 0.4);
	bool floods = chance(making, 0.5);
	double work, slower, waiting, *backend;
	int i;

	make_levels(making, prompts, 1, between(making, 1, 2), 600, 60);
	make_decay(making, decay, 600);
	for (i = 0; i < ROWS; i++) {
		backend = making->rows[i].value[LLMSIM_BACKEND];
		work = 0.3 + 0.4 * making->work[i];
		work += (1.4 - work) * decay[i];
		waiting = round(slots * fmax(work - 1, 0));
		if (chance(making, 0.01))
			waiting += ceil(between(making, 0, 4));
		slower = (1 + batching * fmin(work, 1)) *
		    (floods ? 1 : 1 + 3 * decay[i]);
		backend[DETECT_BACKEND_in_flight] = round(slots * work *
		    exp(0.15 * noise(making)));
		backend[DETECT_BACKEND_tpot] = 20 * slower *
		    exp(0.06 * noise(making));
		backend[DETECT_BACKEND_ttft] = ttft * prompts[i] * slower *
		    (1 + (floods ? 10 : 2) * fmax(work - 1, 0)) *
		    exp(spread * noise(making));
		backend[DETECT_BACKEND_tokens] = 1000 * slots * fmin(work, 1) /
		    backend[DETECT_BACKEND_tpot];
		backend[DETECT_BACKEND_requests_deferred] = waiting;
		backend[DETECT_BACKEND_kv_used] = 10 + 70 * fmin(work, 1);
		making->rows[i].value[LLMSIM_NODE][DETECT_NODE_gpu_busy] =
		    fmin(100, 100 * work * exp(0.1 * noise(making)));
	}
}

/* Generate the varying CPU and disk load of other programs. */
static void
make_host(struct making *making)
{
	static double running[ROWS], blocked[ROWS];
	double cpus = ceil(scale(making, 2, 64)), load = 0, resent = 0, *node;
	double usual = scale(making, 0.01, 2);
	double hiccup = 0;
	int i;

	make_levels(making, running, 0, cpus * scale(making, 0.3, 4), 900, 60);
	make_levels(making, blocked, -6, 3, 900, 30);
	for (i = 0; i < ROWS; i++) {
		node = making->rows[i].value[LLMSIM_NODE];
		load += (running[i] + fmax(blocked[i], 0) - load) *
		    -expm1(-ROW_S / 60);
		hiccup = chance(making, 0.003) ? scale(making, 1, 10) :
		    0.6 * hiccup;
		resent += ROW_S * (usual + hiccup) * exp(0.4 * noise(making));
		node[DETECT_NODE_load1] = load * exp(0.1 * noise(making));
		node[DETECT_NODE_cpu_busy] = fmin(100, 100 * running[i] / cpus *
		    exp(0.1 * noise(making)));
		node[DETECT_NODE_tcp_retransmits] = floor(resent);
		node[DETECT_NODE_psi_memory_some] = scale(making, 0.01, 0.5);
	}
}

static void
make_link(struct making *making)
{
	double stray = chance(making, 0.5) ? scale(making, 0.001, 0.3) : 0;
	double dropping = scale(making, 0.01, 5), errors = 0, drops = 0, *nic;
	double burst = 0;
	int i, left = 0;

	for (i = 0; i < ROWS; i++) {
		nic = making->rows[i].value[LLMSIM_NIC];
		errors += chance(making, stray) ?
		    ceil(scale(making, 0.5, 4)) : 0;
		if (chance(making, 0.0005)) {
			left = (int)scale(making, 1, 12);
			burst = ceil(scale(making, 2, 200));
		}
		errors += left-- > 0 ? burst : 0;
		drops += ROW_S * dropping * making->work[i] *
		    exp(noise(making));
		nic[DETECT_DEVICE_in_errors] = errors;
		nic[DETECT_DEVICE_in_drops] = floor(drops);
		nic[DETECT_DEVICE_carrier_changes] = 2;
		nic[DETECT_DEVICE_carrier] = 1;
	}
}

void
llmsim_make(uint64_t seed, bool healthy,
    struct llmsim_row rows[LLMSIM_MADE_ROWS])
{
	static struct making making;
	int i, part, metric;

	making.random = seed;
	making.healthy = healthy;
	making.rows = rows;
	for (i = 0; i < ROWS; i++) {
		rows[i].at_ms = (int64_t)((i + 1) * ROW_S * 1000);
		rows[i].runs = true;
		rows[i].beats_missed = 0;
		for (part = 0; part < LLMSIM_PARTS; part++)
			for (metric = 0; metric < DETECT_NODE_METRICS; metric++)
				rows[i].value[part][metric] = NAN;
	}
	make_levels(&making, making.work, 0, 1, scale(&making, 600, 5000), 300);
	make_use(&making, LLMSIM_NODE, DETECT_NODE_memory_used, 1800, 60);
	make_use(&making, LLMSIM_GPU, DETECT_DEVICE_used_share, 900, 80);
	make_use(&making, LLMSIM_FILESYSTEM, DETECT_DEVICE_used_share, 7200,
	    12);
	make_gpu(&making);
	make_backend(&making);
	make_host(&making);
	make_link(&making);
}
