#include "collect/identity.h"

#include <sys/stat.h>

#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Avoid the EVP interface, for the reason given in rules/digest.c. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "collect/backend_driver.h"
#include "collect/backend_watch.h"
#include "collect/process_table.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"

#define GGUF_MAGIC	"GGUF"
#define PROBE_WAIT_MS	20000
/* A job normally ends at once, and need not wait for the next sample. */
#define JOB_WAIT_NS	(20 * NS_PER_MS)
/*
 * The units of a probe's values.  Vectors are then equal if their cosine is
 * above about 0.998, and logprobs if they differ by less than about 0.25.
 */
#define VECTOR_SCALE	16
#define LOGPROB_SCALE	8

/* A file can be on a disk that hangs, so each job has a thread of its own. */
struct file_job {
	atomic_int	 holders;	/* 1 once either side has let go */
	char		 path[PATH_MAX];
	int64_t		 started_ns;	/* of the server, in UNIX time */
	bool		 hashes;
	uint64_t	 stamp;		/* 0 if the file proves nothing */
	char		 weights[8];
};

static void
release_job(struct file_job *job)
{
	if (job != NULL && atomic_fetch_sub(&job->holders, 1) == 1)
		free(job);
}

/* The result equals Ollama's fingerprint of a model with only this file. */
static void
hash_file(struct file_job *job, int file)
{
	unsigned char bytes[65536], sum[SHA256_DIGEST_LENGTH];
	SHA256_CTX hash;
	ssize_t count;

	(void)SHA256_Init(&hash);
	while ((count = read(file, bytes, sizeof(bytes))) > 0 &&
	    atomic_load(&job->holders) > 1)
		(void)SHA256_Update(&hash, bytes, (size_t)count);
	if (count == 0 && SHA256_Final(sum, &hash) == 1)
		str_setf(job->weights, sizeof(job->weights), "%02x%02x%02x%x",
		    sum[0], sum[1], sum[2], sum[3] >> 4);
}

/* A file that has changed since the server started is not what it serves. */
static uint64_t
stamp_file(const struct file_job *job)
{
	struct stat status;
	int64_t changed_ns;

	if (stat(job->path, &status) != 0 || !S_ISREG(status.st_mode))
		return 0;
	changed_ns = status.st_ctim.tv_sec * NS_PER_S + status.st_ctim.tv_nsec;
	return changed_ns > job->started_ns ? 0 :
	    hash_mix(hash_mix(status.st_ino) ^ (uint64_t)changed_ns) | 1;
}

static void *
run_job(void *context)
{
	struct file_job *job = context;
	char magic[sizeof(GGUF_MAGIC)] = "";
	int file;

	job->stamp = stamp_file(job);
	file = job->stamp == 0 || !job->hashes ? -1 :
	    open(job->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	/* A server can name any path, so read nothing but a model. */
	if (file != -1 && pread(file, magic, sizeof(magic) - 1, 0) > 0 &&
	    strcmp(magic, GGUF_MAGIC) == 0)
		hash_file(job, file);
	if (file != -1)
		close(file);
	if (stamp_file(job) != job->stamp)
		job->stamp = 0;
	release_job(job);
	return NULL;
}

/* Check that the file that the server has named holds all of its weights. */
static bool
is_only_file(const char *path, int server)
{
	static const char *const options[] = { "--lora", "--control-vector" };
	char words[8192];
	size_t length = process_read_file(server, "cmdline", words,
	    sizeof(words));

	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		if (memmem(words, length, options[i], strlen(options[i])) !=
		    NULL)
			return false;
	return length > 0 && path[0] != '\0' &&
	    fnmatch("*-of-[0-9][0-9][0-9][0-9][0-9].gguf", path, 0) != 0;
}

static void
start_job(struct backend_watch *watch, const struct backend_status *status,
    bool hashes)
{
	const char *path = watch->props.file;
	int64_t until_ns = clock_ns(CLOCK_REALTIME) + JOB_WAIT_NS;
	struct process_stat server;
	struct file_job *job;
	pthread_t thread;

	if (status->server == 0 || status->has_own_paths ||
	    !is_only_file(path, status->server) ||
	    !process_read(status->server, &server) ||
	    (job = calloc(1, sizeof(*job))) == NULL)
		return;
	if (path[0] == '/')
		str_set(job->path, sizeof(job->path), path);
	else
		str_setf(job->path, sizeof(job->path), "/proc/%d/cwd/%s",
		    status->server, path);
	/* In this order, a delay cannot make the server seem older. */
	job->started_ns = (int64_t)(server.start_ticks + 1) *
	    (NS_PER_S / sysconf(_SC_CLK_TCK)) - clock_ns(CLOCK_BOOTTIME);
	job->started_ns += clock_ns(CLOCK_REALTIME);
	job->hashes = hashes;
	atomic_init(&job->holders, 2);
	if (pthread_create(&thread, NULL, run_job, job) != 0) {
		free(job);
		return;
	}
	if (pthread_timedjoin_np(thread, NULL, &(struct timespec){
	    until_ns / NS_PER_S, until_ns % NS_PER_S }) != 0)
		(void)pthread_detach(thread);
	watch->details.identity.job = job;
}

void
identity_stop(struct backend_identity *identity)
{
	release_job(identity->job);
	identity->job = NULL;
}

/* Adopt the result of a job, or do without a file if it is NULL. */
static void
set_file(struct backend_watch *watch, const struct file_job *job)
{
	struct backend_identity *identity = &watch->details.identity;
	bool has_file = job != NULL && job->stamp != 0;
	uint64_t stamp = has_file ? job->stamp :
	    hash_string(HASH_START, watch->props.file);

	/* The probe of an unchanged file also still applies. */
	if (!has_file || stamp != identity->stamp) {
		identity->weights[0] = identity->probe[0] = '\0';
		identity->probe_ms = 0;
		identity->is_unread = has_file;
	}
	if (has_file && job->hashes) {
		memcpy(identity->weights, job->weights, sizeof(job->weights));
		identity->is_unread = false;
	}
	identity->stamp = stamp;
	identity->has_file = has_file;
	identity->is_stale = false;
	identity_stop(identity);
}

static void
collect_job(struct backend_watch *watch)
{
	const struct file_job *job = watch->details.identity.job;

	if (job != NULL && atomic_load(&job->holders) == 1)
		set_file(watch, job);
}

static void
update_probe(struct backend_watch *watch)
{
	struct backend_identity *identity = &watch->details.identity;
	uint64_t now_ms = uv_now(watch->loop);
	bool has_ended = canary_take_probe(watch->canary.sender,
	    identity->probe, identity->probed);

	if (has_ended || identity->probe[0] != '\0') {
		identity->probe_ms = now_ms;
	} else if (identity->probe_ms == 0 && identity->needs_probe &&
	    watch->canary.interval_ms != 0) {
		identity->probe_ms = now_ms + PROBE_WAIT_MS;
		watch->canary.question.identifies = true;
		/* A canary that the previous process passed is no probe. */
		backend_watch_lift_canary_limits(watch, NULL);
		backend_watch_want_canary(watch);
	}
}

bool
identity_update(struct backend_watch *watch,
    const struct backend_status *status, enum identity_need need)
{
	struct backend_identity *identity = &watch->details.identity;
	uint64_t instance = (uint64_t)status->server << 32 |
	    watch->props.instance << 1 | 1;

	if (!backend_driver(status->kind)->has_slots || watch->props.several) {
		identity->stamp = 0;
		identity->needs_probe = false;
		return false;
	}
	if (status->state == DROVER_BACKEND_STATE_SILENT ||
	    watch->status.state == DROVER_BACKEND_STATE_SILENT)
		return identity->stamp != 0;
	if (watch->status.state != DROVER_BACKEND_STATE_UP ||
	    instance != identity->instance) {
		identity_stop(identity);
		identity->is_stale = true;
		identity->instance = 0;
		(void)canary_take_probe(watch->canary.sender, NULL, NULL);
		/* A new process must first report its own file. */
		if (watch->status.state != DROVER_BACKEND_STATE_UP ||
		    (watch->models_known != MODELS_KNOWN &&
		    identity->stamp != 0))
			return identity->stamp != 0;
		identity->instance = instance;
		identity->reported = watch->props.instance;
		start_job(watch, status, false);
		if (identity->job == NULL)
			set_file(watch, NULL);
	}
	collect_job(watch);
	if (identity->job == NULL && identity->is_unread &&
	    need != IDENTITY_NOTHING)
		start_job(watch, status, true);
	collect_job(watch);
	identity->needs_probe = need == IDENTITY_PROBE ||
	    (need == IDENTITY_ANY && identity->weights[0] == '\0');
	if (identity->job == NULL)
		update_probe(watch);
	return true;
}

void
identity_describe(const struct backend_watch *watch,
    const struct backend_model *model, struct drover_fingerprint_row *row)
{
	const struct backend_identity *identity = &watch->details.identity;
	bool is_probing = uv_now(watch->loop) < identity->probe_ms;

	str_setf(row->stamp, sizeof(row->stamp), "%012" PRIx64,
	    hash_mix(identity->stamp ^ model->source) >> 16);
	str_set(row->weights, sizeof(row->weights), identity->weights);
	if (model_name_identical(model->name, identity->probed))
		str_set(row->probe, sizeof(row->probe), identity->probe);
	weights_format_id(row->instance, identity->reported);
	row->partial = identity->job != NULL || is_probing;
	/* Without a file, only the probe shows that nothing has changed. */
	row->stale = identity->is_stale || (is_probing && !identity->has_file);
}

/* Project the normalized vector onto fixed pseudo-random directions. */
void
identity_probe_vector(char probe[WEIGHTS_PROBE_BYTES], const json_t *vector)
{
	double values[WEIGHTS_PROBE_VALUES] = { 0 }, squares = 0, value;
	const json_t *number;
	size_t i, k;

	json_array_foreach(vector, i, number) {
		value = json_number_value(number);
		squares += value * value;
		for (k = 0; k < WEIGHTS_PROBE_VALUES; k++)
			values[k] += (hash_mix(i + 1) >> k & 1) != 0 ? value :
			    -value;
	}
	probe[0] = '\0';
	if (!isnormal(squares))
		return;
	for (k = 0; k < WEIGHTS_PROBE_VALUES; k++)
		values[k] *= VECTOR_SCALE / sqrt(squares);
	weights_encode_probe(probe, true, (uint32_t)i, values);
}

/*
 * Return the lowest logprob among the alternatives for a token.  vLLM and
 * SGLang map each to its value, and llama-server lists them as objects.
 */
static double
find_runner_up(const json_t *logprobs, size_t position)
{
	json_t *map = json_array_get(json_object_get(logprobs, "top_logprobs"),
	    position), *one;
	const json_t *list = json_object_get(json_array_get(json_object_get(
	    logprobs, "content"), position), "top_logprobs");
	double lowest = 0;
	const char *token;
	size_t i;

	json_object_foreach(map, token, one)
		lowest = fmin(lowest, json_number_value(one));
	json_array_foreach(list, i, one)
		lowest = fmin(lowest, json_number_value(json_object_get(one,
		    "logprob")));
	return fmax(lowest, -1000);
}

/*
 * Most models continue the canary's prompt with the same text, but differ in
 * how likely they find the second-best tokens.
 */
void
identity_probe_text(char probe[WEIGHTS_PROBE_BYTES], const json_t *choice)
{
	const char *text = json_string_value(json_object_get(choice, "text"));
	double values[WEIGHTS_PROBE_VALUES];

	for (size_t i = 0; i < WEIGHTS_PROBE_VALUES; i++)
		values[i] = LOGPROB_SCALE *
		    find_runner_up(json_object_get(choice, "logprobs"), i);
	probe[0] = '\0';
	if (text != NULL && values[0] < 0)
		weights_encode_probe(probe, false, weights_hash(text), values);
}
