/*
 * Reads what a server has logged about the GPU at its start and at each load.
 * A server that cannot use its GPU goes on to serve on the CPU, so these lines
 * can lie far before the end of the log.
 */
#include "effector/examine/examine_gpu.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"
#include "serverlog/log_event.h"

/* The start of the run is searched for in this much of a file. */
#define FILE_BYTES	((size_t)64 << 20)
/* Of a long run, only this much of the beginning and of the end is scanned. */
#define HEAD_BYTES	((size_t)256 << 10)
#define TAIL_BYTES	((size_t)1 << 20)
#define LAYERS_MAX	100000
#define BUFFER_MIB_MAX	1e8

static bool
is_ollama(const struct gpu_scan *scan)
{
	return backend_traits(scan->exam->symptoms.kind)->ollama_api;
}

static void
begin_run(struct gpu_scan *scan)
{
	const struct examination *exam = scan->exam;

	memset(scan, 0, sizeof(*scan));
	scan->exam = exam;
}

static void
finish_load(struct gpu_scan *scan)
{
	scan->finished = scan->current;
	if (scan->current.names_model)
		scan->named = scan->current;
	memset(&scan->current, 0, sizeof(scan->current));
}

/* An error matters no longer if the server has gone on to use a GPU. */
static void
note_success(struct gpu_passage *passage)
{
	if (passage->error != NULL &&
	    (passage->error->traits & ERROR_UNSUPPORTED) == 0)
		passage->error = NULL;
}

/* Ollama lists each GPU that it will use, or else the CPU. */
static void
parse_discovery(struct gpu_scan *scan, const char *line)
{
	if (scan->presence == GPU_PRESENCE_UNKNOWN ||
	    scan->current.is_used)
		scan->start = scan->current;
	memset(&scan->current, 0, sizeof(scan->current));
	memset(&scan->finished, 0, sizeof(scan->finished));
	memset(&scan->named, 0, sizeof(scan->named));
	scan->presence = strstr(line, " library=cpu") != NULL ?
	    GPU_PRESENCE_NONE : GPU_PRESENCE_FOUND;
	if (scan->presence == GPU_PRESENCE_FOUND)
		scan->start.error = NULL;
}

static bool
names_host(const char *name)
{
	return str_has_prefix(name, "CPU") || str_has_prefix(name, "BLAS") ||
	    str_has_prefix(name, "AMX") || str_has_suffix(name, "_Host");
}

/* llama-server lists its devices in lines such as "- CUDA0 : NAME (...)". */
static void
parse_device(struct gpu_scan *scan, const char *line)
{
	const char *item = strstr(line, " - ");
	char name[32];

	if (!scan->lists_devices || item == NULL ||
	    sscanf(item, " - %31[^ :]", name) != 1) {
		scan->lists_devices = false;
	} else if (!names_host(name)) {
		scan->presence = GPU_PRESENCE_FOUND;
		note_success(&scan->current);
	}
}

/*
 * llama-server starts each run with its version, and with the lines of the GPU
 * libraries before that.  If such a line follows "listening" or the layers of a
 * load that failed, everything before it is of an earlier run.
 */
static void
parse_llama_run(struct gpu_scan *scan, const struct log_event *event,
    const char *line)
{
	if ((scan->finished.is_used || scan->current.layers > 0) &&
	    (event->traits & LOG_BANNER) != 0) {
		memset(&scan->current, 0, sizeof(scan->current));
		memset(&scan->finished, 0, sizeof(scan->finished));
		scan->presence = GPU_PRESENCE_UNKNOWN;
	}
	parse_device(scan, line);
	scan->lists_devices |= event->kind == LOG_EVENT_DEVICES;
	if (event->kind == LOG_EVENT_DEVICES || event->kind == LOG_EVENT_NO_GPU)
		scan->presence = GPU_PRESENCE_NONE;
	else if (event->kind == LOG_EVENT_GPU)
		scan->presence = GPU_PRESENCE_FOUND;
}

/* Return the number after a label, or -1. */
static int64_t
find_number(const char *line, const char *label)
{
	const char *at = strstr(line, label);
	char *end;
	long number;

	if (at == NULL)
		return -1;
	at += strlen(label);
	number = strtol(at, &end, 10);
	return end != at && number >= 0 ? MIN(number, LAYERS_MAX) : -1;
}

/* Each generation of Ollama logs num_gpu in another form. */
static void
parse_request(struct gpu_passage *load, const char *line)
{
	const char *at = strstr(line, "requested=");

	load->asked = 1 + (at != NULL ? find_number(at, "=") :
	    find_number(line, " -ngl "));
	/* Any figures so far are those of a load that has failed. */
	load->layers = load->gpu_layers = 0;
	load->gpu_bytes = load->cpu_bytes = 0;
	load->is_used = true;
}

/* Ollama's own engine has "Parallel", and llama.cpp has "n_seq_max". */
static void
parse_slots(struct gpu_passage *load, const char *line)
{
	const char *at = strstr(line, "n_seq_max");
	int64_t slots = at != NULL ? find_number(at, "=") :
	    find_number(line, " Parallel:");

	if (slots > 0)
		load->slots = slots;
}

static void
parse_layers(struct gpu_passage *load, const char *line)
{
	const char *at = strstr(line, "offloaded ");
	int64_t layers = at == NULL ? -1 : find_number(at, "/");

	if (layers <= 0 || strstr(at, " layers to GPU") == NULL)
		return;
	/* A small draft model is loaded after the main one. */
	if (load->layers > layers && load->gpu_bytes + load->cpu_bytes > 0)
		return;
	load->layers = layers;
	load->gpu_layers = MAX(find_number(at, "offloaded "), 0);
	load->gpu_bytes = load->cpu_bytes = 0;
	load->is_used = true;
}

static void
add_weights(struct gpu_passage *load, const char *device, double mib)
{
	if (!(mib > 0 && mib < BUFFER_MIB_MAX))
		return;
	*(names_host(device) ? &load->cpu_bytes : &load->gpu_bytes) +=
	    mib * 0x1p20;
	load->is_used = true;
	if (!names_host(device))
		note_success(load);
}

/* Parse a line such as "load_tensors: CUDA0 model buffer size = 8.1 MiB". */
static void
parse_buffer(struct gpu_passage *load, const char *line)
{
	const char *label = strstr(line, "load_tensors:");
	const char *size = strstr(line, " buffer size =");
	char name[32];

	if (label == NULL || size == NULL ||
	    sscanf(label, "load_tensors: %31s", name) != 1)
		return;
	add_weights(load, name, strtod(size + strlen(" buffer size ="), NULL));
}

/* Ollama's own engine logs "model weights" for each device that it uses. */
static void
parse_weights(struct gpu_passage *load, const char *line)
{
	const char *label = strstr(line, "\"model weights\" ");
	const char *size = label != NULL ? strstr(label, " size=\"") : NULL;
	char name[32], *unit;
	double mib;

	if (strstr(line, "starting go runner") != NULL) {
		load->has_llama_runner = true;
		load->gpu_bytes = load->cpu_bytes = 0;
	} else if (strstr(line, "starting ollama engine") != NULL) {
		load->has_llama_runner = false;
	}
	if (size == NULL || load->has_llama_runner ||
	    sscanf(label, "\"model weights\" %*[a-z]=%31s", name) != 1)
		return;
	mib = strtod(size + strlen(" size=\""), &unit);
	mib *= str_has_prefix(unit, " GiB") ? 0x1p10 :
	    str_has_prefix(unit, " MiB") ? 1 : 0x1p-10;
	add_weights(load, name, mib);
}

/* The fitting of llama.cpp reports "N layers (M overflowing)" for each GPU. */
static void
parse_overflow(struct gpu_passage *load, const char *line)
{
	if (strstr(line, " overflowing)") != NULL)
		load->overflows |= find_number(line, " layers (") > 0;
}

static void
parse_error(struct gpu_scan *scan, const char *line)
{
	const struct known_error *error = known_error_match_gpu(line);
	struct gpu_passage *passage = &scan->current;

	if (!advice_concerns_gpu(scan->exam, error) ||
	    error->cause != DIAGNOSIS_GPU ||
	    !known_error_outranks(error, passage->error))
		return;
	passage->error = error;
	passage->is_used = true;
	str_clip(passage->line, sizeof(passage->line), line);
}

void
gpu_log_add_line(struct gpu_scan *scan, const char *line)
{
	const char *hint = scan->exam->symptoms.gpu.model_hint;
	struct gpu_passage *load = &scan->current;
	struct log_event event;

	log_event_parse(&event, line);
	/* A prompt can be about anything, including the messages of a GPU. */
	if ((event.traits & LOG_CLIENT) != 0)
		return;
	if (event.kind == LOG_EVENT_RUN) {
		begin_run(scan);
		return;
	}
	if (event.kind == LOG_EVENT_DISCOVERY) {
		parse_discovery(scan, line);
		return;
	}
	if (line[0] != '\0')
		scan->ends_in_nccl = event.kind == LOG_EVENT_NCCL;
	if (!is_ollama(scan))
		parse_llama_run(scan, &event, line);
	else if ((event.traits & LOG_ASKS_LAYERS) != 0)
		parse_request(load, line);
	else
		parse_slots(load, line);
	load->names_model |= hint != NULL && hint[0] != '\0' &&
	    strstr(line, hint) != NULL;
	parse_layers(load, line);
	parse_buffer(load, line);
	parse_weights(load, line);
	parse_overflow(load, line);
	parse_error(scan, line);
	if (event.kind == (is_ollama(scan) ? LOG_EVENT_LOADED :
	    LOG_EVENT_LISTENING)) {
		load->is_used = true;
		finish_load(scan);
	}
}

/* Return the passage about the examined model's load, or NULL. */
static const struct gpu_passage *
choose_load(const struct gpu_scan *scan)
{
	const struct gpu_symptoms *asked = &scan->exam->symptoms.gpu;

	if (scan->current.is_used && scan->current.names_model)
		return &scan->current;
	if (scan->named.is_used && (is_ollama(scan) || asked->is_ambiguous))
		return &scan->named;
	if (asked->is_ambiguous)
		return NULL;
	/* Ollama may have begun to load another model since. */
	if (scan->finished.is_used && asked->wants_setup &&
	    (is_ollama(scan) || scan->current.layers == 0))
		return &scan->finished;
	return scan->current.is_used ? &scan->current : &scan->finished;
}

static void
describe_error(const struct gpu_scan *scan, const struct gpu_passage *passage,
    struct gpu_setup *setup)
{
	const struct known_error *error = passage->error;
	char quote[QUOTE_BYTES];

	message_quote_line(quote, passage->line, scan->exam);
	setup->problem = (error->traits & ERROR_UNSUPPORTED) != 0 ?
	    GPU_PROBLEM_UNSUPPORTED : GPU_PROBLEM_ERROR;
	setup->restart_may_help = error->restart != ERROR_RESTART_USELESS;
	setup->is_routine = (error->traits & ERROR_ROUTINE) != 0;
	APPEND(setup->known_error, "%s", error->name);
	APPEND(setup->summary, "%s", error->summary);
	APPEND(setup->text, "%s", error->summary);
	/* A structured line can have the phrase in a key that is not quoted. */
	if (known_error_match_gpu(quote) != NULL) {
		APPEND(setup->text, "; the log says \"%s\"", quote);
		quote_shorten(setup->quotation, sizeof(setup->quotation),
		    quote);
	}
	advice_write(setup->advice, scan->exam, error->action, passage->line);
}

void
gpu_log_conclude(const struct gpu_scan *scan, struct gpu_setup *setup)
{
	const struct gpu_passage *load = choose_load(scan);
	const struct gpu_passage *failed = &scan->start;

	setup->presence = scan->presence;
	setup->ends_in_nccl = scan->ends_in_nccl;
	if (load != NULL && known_error_outranks(load->error, failed->error))
		failed = load;
	if (failed->error != NULL)
		describe_error(scan, failed, setup);
	if (load == NULL)
		return;
	setup->layers = load->layers;
	setup->gpu_layers = load->gpu_layers;
	setup->gpu_bytes = (int64_t)load->gpu_bytes;
	setup->cpu_bytes = (int64_t)load->cpu_bytes;
	setup->overflows = load->overflows;
	setup->slots = load->slots;
	setup->request = gpu_setup_classify_layers(load->asked - 1,
	    load->layers);
	if (setup->request != GPU_REQUEST_NONE)
		APPEND(setup->option, "num_gpu %d", (int)load->asked - 1);
}

static void
scan_text(struct gpu_scan *scan, const char *text, size_t length)
{
	char line[LOG_LINE_BYTES + 1];
	const char *end;

	while (length > 0) {
		end = memchr(text, '\n', length);
		end = end != NULL ? end + 1 : text + length;
		history_clean_line(line, text, (size_t)(end - text));
		gpu_log_add_line(scan, line);
		length -= (size_t)(end - text);
		text = end;
	}
}

static void
scan_file(struct gpu_scan *scan, int file)
{
	struct stat status;
	size_t length, run;
	ssize_t got;
	char *text;

	if (fstat(file, &status) != 0)
		return;
	length = MIN((size_t)status.st_size, FILE_BYTES);
	text = malloc(length + 1);
	got = text == NULL ? -1 : pread(file, text, length,
	    status.st_size - (off_t)length);
	length = got > 0 ? (size_t)got : 0;
	run = length > 0 ? log_event_find_run(text, length) : 0;
	if (length - run > HEAD_BYTES + TAIL_BYTES) {
		/* Without a mark, the beginning may be of an earlier run. */
		if (run > 0)
			scan_text(scan, text + run, HEAD_BYTES);
		run = length - TAIL_BYTES;
	}
	if (length > 0)
		scan_text(scan, text + run, length - run);
	free(text);
}

void
gpu_log_setup(struct examination *exam)
{
	struct gpu_scan *scan = calloc(1, sizeof(*scan));
	struct buf start = exam->evidence.start_log;

	if (scan == NULL)
		return;
	scan->exam = exam;
	if (exam->evidence.description.text != NULL)
		start.length = container_strip_frames(start.text, start.length);
	if (exam->log_is_from_file) {
		scan_file(scan, exam->evidence.log_file);
		/* vLLM logs its start to the standard output. */
		if (exam->evidence.output_file != 0)
			scan_file(scan, exam->evidence.output_file);
	} else {
		scan_text(scan, start.text, MIN(start.length, TAIL_BYTES));
		for (size_t i = 0; i < exam->log_count; i++)
			gpu_log_add_line(scan, exam->log[i].text);
	}
	gpu_log_conclude(scan, &exam->setup);
	free(scan);
}
