/* Finds out whether the operator has asked for a model to run on the CPU. */
#include "effector/examine/examine_gpu.h"

#include <ctype.h>
#include <stdlib.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"

/* A value is shown only if it is this short, and has only these characters. */
#define VALUE_BYTES_MAX	12
#define VALUE_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-_.,"
#define DEVICE_CHARACTERS "GPUMIabcdef0123456789-, "
/* A larger index is a way to hide the GPUs, and not a mistake. */
#define INDEX_MAX	15

enum value_test {
	TEST_FLAG,	/* an option without a value */
	TEST_TRUE,
	TEST_POSITIVE,
	TEST_NONE,	/* the word "none" */
	TEST_CPU,	/* any value that names the CPU */
	TEST_LAYERS
};

static const struct setting {
	const char	*names;
	bool		 is_variable;
	enum value_test	 test;
	enum gpu_request request;
} settings[] = {
#define OPTION(names, TEST, REQUEST)					\
	{ names, false, TEST_##TEST, GPU_REQUEST_##REQUEST },
#define VARIABLE(name, TEST, REQUEST)					\
	{ name, true, TEST_##TEST, GPU_REQUEST_##REQUEST },
#define HIDES(name, vendors)
#include "effector/unprivileged/examine/gpu_options.def"
#undef HIDES
#undef VARIABLE
#undef OPTION
};

static const struct {
	const char	*name;
	unsigned int	 vendors;
} selectors[] = {
#define OPTION(names, TEST, REQUEST)
#define VARIABLE(name, TEST, REQUEST)
#define HIDES(name, vendors)	{ name, vendors },
#include "effector/unprivileged/examine/gpu_options.def"
#undef HIDES
#undef VARIABLE
#undef OPTION
};

static enum gpu_request
evaluate(const struct setting *setting, const char *value, int64_t layers)
{
	char *end;
	double number = strtod(value, &end);
	bool counts = true;

	if (setting->test == TEST_LAYERS)
		return end == value || !(number >= 0 && number < INT32_MAX) ?
		    GPU_REQUEST_NONE :
		    gpu_setup_classify_layers((int64_t)number, layers);
	if (setting->test == TEST_TRUE)
		counts = str_lists_word("1 true on enabled", value,
		    strlen(value));
	else if (setting->test == TEST_POSITIVE)
		counts = number > 0;
	else if (setting->test == TEST_NONE)
		counts = strcmp(value, "none") == 0;
	else if (setting->test == TEST_CPU)
		counts = strcasestr(value, "cpu") != NULL;
	return counts ? setting->request : GPU_REQUEST_NONE;
}

/* Keep the request that moves the most to the CPU. */
static void
note_request(struct gpu_setup *setup, enum gpu_request request,
    const char *name, size_t length, const char *value)
{
	if (request <= setup->request)
		return;
	setup->request = request;
	str_fmt(setup->option, sizeof(setup->option), "%.*s", (int)length,
	    name);
	if (value != NULL && strlen(value) <= VALUE_BYTES_MAX &&
	    value[strspn(value, VALUE_CHARACTERS)] == '\0')
		APPEND(setup->option, "%s%s", isupper(
		    (unsigned char)name[0]) ? "=" : " ", value);
}

/*
 * Ollama passes -ngl to a runner only if num_gpu is set.  Its old versions
 * always pass their own estimate, but as --n-gpu-layers.
 */
static const char *
get_names(const struct setting *setting, const struct examination *exam)
{
	if (setting->is_variable)
		return "";
	if (!backend_traits(exam->symptoms.kind)->ollama_api)
		return setting->names;
	return setting->test == TEST_LAYERS ? "-ngl" : "";
}

static void
add_option(struct gpu_setup *setup, const struct examination *exam,
    const struct setting *setting, const struct program_line *line)
{
	const char *argument = line->bytes, *name = NULL, *value = NULL;
	enum gpu_request request = GPU_REQUEST_NONE;
	size_t length;

	while ((argument = program_line_next(line, argument)) != NULL) {
		length = strcspn(argument, "=");
		/* The last occurrence applies, unless they add up. */
		if (argument[0] != '-' || !str_lists_word(get_names(setting,
		    exam), argument, length) || (setting->test == TEST_CPU &&
		    request == GPU_REQUEST_TENSORS))
			continue;
		name = argument;
		value = setting->test == TEST_FLAG ? NULL :
		    name[length] == '=' ? name + length + 1 :
		    program_line_next(line, name);
		request = evaluate(setting, value != NULL ? value : "",
		    setup->layers);
	}
	if (name == NULL)
		return;
	if (setting->test == TEST_LAYERS && value != NULL)
		setup->forces_layers = request == GPU_REQUEST_NONE &&
		    (strcmp(value, "all") == 0 || strtod(value, NULL) > 0);
	if (backend_traits(exam->symptoms.kind)->ollama_api)
		note_request(setup, request, "num_gpu", strlen("num_gpu"),
		    value);
	else
		note_request(setup, request, name, strcspn(name, "="), value);
}

void
gpu_options_add_arguments(struct gpu_setup *setup,
    const struct examination *exam, const struct program_line *line)
{
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		add_option(setup, exam, &settings[i], line);
}

/* CUDA uses no device from the first invalid entry of the list onwards. */
static bool
selects_none(const char *value)
{
	char *end;
	long index = strtol(value, &end, 10);

	if (end != value)
		return index < 0 || index > INDEX_MAX;
	return !str_has_prefix(value, "GPU-") &&
	    !str_has_prefix(value, "MIG-") && strcmp(value, "all") != 0;
}

static bool
is_device_list(const char *list)
{
	return list[0] != '\0' && list[strspn(list, DEVICE_CHARACTERS)] == '\0';
}

static void
set_visible(struct gpu_setup *setup, const char *list)
{
	if (is_device_list(list) && strlen(list) < sizeof(setup->visible))
		str_set(setup->visible, sizeof(setup->visible), list);
}

static void
add_selector(struct gpu_setup *setup, const struct examination *exam,
    const char *word, size_t length)
{
	unsigned int vendors = exam->symptoms.gpu.vendors;
	const char *value = word + length + 1;

	/* The models belong on the NVIDIA card of a machine with both makes. */
	if ((vendors & GPU_VENDOR_NVIDIA) != 0)
		vendors = GPU_VENDOR_NVIDIA;
	for (size_t i = 0; i < ARRAY_SIZE(selectors); i++) {
		if (!str_lists_word(selectors[i].name, word, length) ||
		    (vendors & ~selectors[i].vendors) != 0)
			continue;
		if (selects_none(value))
			note_request(setup, GPU_REQUEST_CPU, word, length,
			    value);
		else if (vendors == GPU_VENDOR_NVIDIA)
			set_visible(setup, value);
	}
}

/* In a container, CUDA's indexes are positions among the container's GPUs. */
static void
apply_grant(struct gpu_setup *setup, const char *granted)
{
	char chosen[sizeof(setup->visible) + 1] = "", *end;
	const char *entry;
	long index;

	if (!is_device_list(granted))
		return;
	for (const char *at = setup->visible; *at != '\0';
	    at = end + strspn(end, ", ")) {
		index = strtol(at, &end, 10);
		/* The other form, a UUID, means the same on the host. */
		if (end == at)
			return;
		for (entry = granted; index > 0 && *entry != '\0'; entry++)
			index -= *entry == ',';
		if (*entry != '\0')
			str_add(chosen, sizeof(chosen), "%s%.*s",
			    chosen[0] != '\0' ? "," : "",
			    (int)strcspn(entry, ","), entry);
	}
	set_visible(setup, chosen[0] != '\0' ? chosen : granted);
}

void
gpu_options_add_variables(struct gpu_setup *setup,
    const struct examination *exam, const char *words, size_t length)
{
	const struct setting *setting;
	const char *granted = NULL;
	size_t name;

	for (const char *word = words; word < words + length;
	    word += strlen(word) + 1) {
		name = strcspn(word, "=");
		if (name == 0 || word[name] != '=')
			continue;
		add_selector(setup, exam, word, name);
		if (str_lists_word("NVIDIA_VISIBLE_DEVICES", word, name))
			granted = word + name + 1;
		for (setting = settings;
		    setting < settings + ARRAY_SIZE(settings); setting++)
			if (setting->is_variable &&
			    str_lists_word(setting->names, word, name))
				note_request(setup, evaluate(setting,
				    word + name + 1, setup->layers), word,
				    name, word + name + 1);
	}
	if (granted != NULL && gpu_is_contained(exam) &&
	    (exam->symptoms.gpu.vendors & GPU_VENDOR_NVIDIA) != 0)
		apply_grant(setup, granted);
}

static bool
names_model(const struct examination *exam, const struct program_line *line)
{
	const char *hint = exam->symptoms.gpu.model_hint;

	return hint != NULL && hint[0] != '\0' &&
	    memmem(line->bytes, line->length, hint, strlen(hint)) != NULL;
}

static void
add_environment(struct examination *exam, pid_t pid)
{
	static char words[FAMILY_WORDS_BYTES];

	gpu_options_add_variables(&exam->setup, exam, words, query_text(exam,
	    QUERY_ENVIRONMENT, pid, 0, words, sizeof(words)));
}

void
gpu_options_setup(struct examination *exam)
{
	struct program_line line;
	pid_t pid;

	if (exam->server == 0)
		return;
	add_environment(exam, exam->server);
	/* A server with several models has a process for each. */
	for (size_t i = 0; i < exam->process_count; i++) {
		pid = exam->processes[i];
		if (!program_line_read(&line, pid) || (pid != exam->server &&
		    exam->symptoms.gpu.has_others &&
		    !names_model(exam, &line)))
			continue;
		gpu_options_add_arguments(&exam->setup, exam, &line);
		/* llama-swap lets the operator set variables for each model. */
		if (pid != exam->server &&
		    backend_traits(exam->symptoms.kind)->swaps_models)
			add_environment(exam, pid);
	}
}
