#include "effector/examine/review.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "backend/store_path.h"
#include "effector/examine/examine_gpu.h"
#include "effector/settings/server_state.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/util.h"

#define FILE_BYTES	65536
/* The start of a process is known only to within a few clock ticks. */
#define START_ERROR_MS	100

const char *
review_format(char text[REVIEW_WORD_BYTES], const char *name, const char *value)
{
	const struct server_setting *setting;
	char key[SETTING_KEY_BYTES];

	settings_make_key(key, SETTING_VARIABLE, name);
	setting = settings_lookup(key);
	str_clip(text, REVIEW_WORD_BYTES, name);
	if (setting != NULL && settings_has_form(value, setting->form))
		str_add(text, REVIEW_WORD_BYTES, "=%s", value);
	return text;
}

static const char *
get_label(const struct review *review, const char *name)
{
	return json_get_text(json_object_get(json_object_get(
	    review->exam->container, "Config"), "Labels"), name);
}

void
review_advise_restart(const struct review *review, struct server_note *note)
{
	const struct owner *owner = &review->exam->owner;
	const char *tool = owner->of_user ? "systemctl --user" : "systemctl";

	if (owner->kind == DROVER_REPAIR_UNIT)
		NOTE_ADVISE(note, "run \"%s daemon-reload\" and \"%s restart "
		    "%s\"", tool, tool, owner->name);
	else if (get_label(review, "com.docker.compose.service")[0] != '\0')
		NOTE_ADVISE(note, "run \"%s compose up -d\"",
		    owner->podman ? "podman" : "docker");
	else
		NOTE_ADVISE(note, "%s", owner->kind == DROVER_REPAIR_CONTAINER ?
		    "create the container again" : "restart the server");
	if (owner->kind == DROVER_REPAIR_CONTAINER)
		NOTE_ADVISE(note, "; only the models in a volume are kept");
}

static json_t *
read_environment(const struct examination *exam)
{
	static char words[FAMILY_WORDS_BYTES];
	size_t length = query_text(exam, QUERY_ENVIRONMENT, exam->server, 0,
	    words, sizeof(words));
	json_t *running = json_object();
	const char *value;
	char *sign, *next;
	size_t kept;

	/* A variable may be missing from an environment that was cut. */
	if (length == sizeof(words) - 1)
		return running;
	for (char *word = words; word < words + length; word = next) {
		next = word + strlen(word) + 1;
		if ((sign = strchr(word, '=')) == NULL)
			continue;
		*sign = '\0';
		value = sign + 1;
		kept = store_path_trim(&value);
		(void)json_object_set_new(running, word,
		    json_stringn(value, kept));
	}
	return running;
}

/* Return the text of a public file, or "".  The next call overwrites it. */
static char *
read_file(struct review *review, const char *path)
{
	static char text[FILE_BYTES];
	struct stat status;

	text[0] = '\0';
	if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
		return text;
	(void)file_read_text(path, O_NONBLOCK | O_NOCTTY, text, sizeof(text));
	if (str_has_suffix(path, ".conf"))
		review->is_edited |= server_state_change_time(&status) >
		    examine_server_start_ms(review->exam) + START_ERROR_MS;
	return text;
}

static bool
is_backup(const char *path)
{
	const char *ending = strrchr(path, '.') + 1;

	return str_has_suffix(path, "~") || str_lists_word("backup bak "
	    "disabled off old orig save", ending, strlen(ending));
}

/* systemd does not list a drop-in that is new, or that has the wrong name. */
static void
scan_unloaded_files(struct review *review)
{
	const char *loaded = json_get_text(review->exam->unit, "DropInPaths");
	char pattern[PATH_MAX];
	glob_t found = { 0 };

	str_setf(pattern, sizeof(pattern), "/etc/systemd/system/%s%s.d/*",
	    review->exam->owner.name, str_has_suffix(review->exam->owner.name,
	    ".service") ? "" : ".service");
	if (glob(pattern, GLOB_NOESCAPE, NULL, &found) == 0)
		for (char **path = found.gl_pathv; *path != NULL; path++)
			if (!str_lists_word(loaded, *path, strlen(*path)) &&
			    !is_backup(*path))
				written_scan_unit(review, *path,
				    read_file(review, *path));
	globfree(&found);
}

/* Notes are public, so the files are read without privileges. */
static void
scan_unit(struct review *review, const json_t *names)
{
	const struct examination *exam = review->exam;
	json_t *files = server_owner_load_files(names), *file;
	char *text;
	size_t i;

	review->is_edited = json_get_integer(exam->evidence.settings,
	    "edited_ms") > examine_server_start_ms(exam) + START_ERROR_MS;
	json_array_foreach(json_object_get(files, "unit"), i, file) {
		text = strdup(json_get_text(file, "text"));
		if (text == NULL || json_get_integer(file, "changed_ms") == 0)
			written_skip_file(review);
		else
			written_scan_unit(review, json_get_text(file, "path"),
			    text);
		free(text);
	}
	if (!exam->owner.of_user)
		scan_unloaded_files(review);
	json_array_foreach(json_object_get(files, "environment"), i, file) {
		if ((text = strdup(json_get_text(file, "text"))) != NULL)
			written_scan_environment(review,
			    json_get_text(file, "path"), text);
		free(text);
	}
	json_decref(files);
}

/* A later file can override any value, so all of them must be readable. */
static void
scan_compose(struct review *review)
{
	char *files = strdup(get_label(review,
	    "com.docker.compose.project.config_files"));
	char *rest = files, *path, *text;

	while ((path = strsep(&rest, ",")) != NULL && path[0] == '/') {
		text = read_file(review, path);
		if (text[0] == '\0') {
			(void)json_object_clear(review->written);
			NOTE_SAY(note_add(review->notes, "settings", false),
			    "drover cannot read %s; an edit there takes effect "
			    "with \"compose up -d\", but not with a restart",
			    path);
			break;
		}
		written_scan_compose(review, path, get_label(review,
		    "com.docker.compose.service"), text);
	}
	free(files);
}

/* Docker lists the ID of an image whose tag has moved to another one. */
static void
review_image(const struct review *review)
{
	const struct buf *text = &review->exam->evidence.listing;
	json_t *list = json_loadb(text->text, text->length, 0, NULL);
	const char *listed = json_get_text(json_array_get(list, 0), "Image");
	const char *image = json_get_text(json_object_get(
	    review->exam->container, "Config"), "Image");
	struct server_note *note;

	if (str_has_prefix(listed, "sha256:") &&
	    strstr(listed, image) == NULL &&
	    settings_has_form(image, SETTING_FORM_PATH)) {
		note = note_add(review->notes, "setup", true);
		NOTE_SAY(note, "the image %s was replaced or removed, and the "
		    "container still runs the former one", image);
		review_advise_restart(review, note);
	}
	json_decref(list);
}

/* Names are resolved only on a network that the operator has created. */
static void
review_networks(const struct review *review)
{
	const json_t *settings = json_object_get(review->exam->container,
	    "NetworkSettings");
	json_t *ports = json_object_get(settings, "Ports"), *value;
	const char *network;

	if (json_object_size(ports) != 1)
		return;
	json_object_foreach(json_object_get(settings, "Networks"), network,
	    value)
		if (!str_lists_word("bridge host none pasta podman slirp4netns",
		    network, strlen(network)))
			NOTE_SAY(note_add(review->notes, "reach", false),
			    "containers on the network %s use http://%s:%d",
			    network, review->exam->evidence.container.name,
			    atoi(json_object_iter_key(
			    json_object_iter(ports))));
}

/* Without a cause that can be removed, the CPU may be the intended choice. */
static void
review_missing_gpu(const struct review *review)
{
	const struct gpu_setup *setup = &review->exam->setup;
	struct server_note *note = note_add(review->notes, "gpu", false);

	NOTE_SAY(note, "it found no GPU at its start");
	if (setup->problem != GPU_PROBLEM_NONE && !setup->is_routine) {
		note->is_notable = setup->problem != GPU_PROBLEM_UNSUPPORTED;
		NOTE_SAY(note, ": %s", setup->summary);
		NOTE_ADVISE(note, "%s", setup->advice);
	} else if (setup->started_before_driver) {
		note->is_notable = true;
		NOTE_SAY(note, ", which was before the driver was loaded");
		NOTE_ADVISE(note, "restart %s", review->exam->subject);
	}
}

static void
review_gpu(const struct review *review)
{
	const struct gpu_setup *setup = &review->exam->setup;
	struct server_note *note;

	gpu_setup_make(review->exam);
	if (setup->request >= GPU_REQUEST_LAYERS) {
		NOTE_SAY(note_add(review->notes, "gpu", false), "%s keeps %s "
		    "on the CPU", setup->option, setup->request ==
		    GPU_REQUEST_CPU ? "the model" : "a part of the model");
	} else if (setup->lacks_devices) {
		note = note_add(review->notes, "gpu", false);
		NOTE_SAY(note, "its container has no GPU device");
		NOTE_ADVISE(note, "see drover-model-offgpu(7)");
	} else if (setup->presence == GPU_PRESENCE_NONE) {
		review_missing_gpu(review);
	}
}

/* Run those checks of a diagnosis that need no symptom. */
static void
review_checks(const struct review *review)
{
	struct examination *exam = review->exam;
	double quota = limits_cpu_quota(exam->server);
	struct server_note *note;

	(void)check_program(exam);
	(void)check_limits(exam);
	(void)check_store(exam);
	for (size_t i = 0; i < exam->clue_count; i++) {
		/* A new server has no models yet. */
		note = note_add(review->notes, "setup",
		    exam->clues[i].cause != DIAGNOSIS_MISSING);
		NOTE_SAY(note, "%s", exam->clues[i].text);
		NOTE_ADVISE(note, "%s", exam->clues[i].advice);
	}
	if (quota <= (double)sysconf(_SC_NPROCESSORS_ONLN) / 2)
		NOTE_SAY(note_add(review->notes, "setup", false), "a quota "
		    "(CPUQuota or --cpus) limits it to %g CPUs", quota);
}

static void
list_settings(const struct review *review)
{
	struct server_note *note = NULL;
	const char *name;
	json_t *value;

	json_object_foreach(review->running, name, value) {
		if (!variables_concern_server(name))
			continue;
		if (note == NULL) {
			note = note_add(review->notes, "settings", false);
			NOTE_SAY(note, "it runs with");
		}
		NOTE_SAY(note, " %s", ASSIGNMENT(name,
		    json_string_value(value)));
	}
}

void
review_run(struct examination *exam, struct review_result *result)
{
	struct review review = { .exam = exam, .notes = &result->notes,
		.running = read_environment(exam), .written = json_object(),
		.unset = json_object() };
	struct server_note *note = result->notes.notes;
	json_t *files = exam->evidence.properties == NULL ? NULL :
	    server_definition_list_files(exam->evidence.properties);

	history_parse_owner(exam);
	history_parse_file(exam);
	if (exam->server != 0)
		review_checks(&review);
	review_networks(&review);
	review_image(&review);
	if (exam->symptoms.gpu.vendors != 0)
		review_gpu(&review);
	if (json_object_size(review.running) > 0) {
		/* A unit that starts a container passes on none of its own. */
		if (files != NULL && !gpu_is_contained(exam))
			scan_unit(&review, files);
		scan_compose(&review);
		written_review(&review);
		variables_review(&review);
		variables_list_unset(&review, result->unset,
		    sizeof(result->unset));
		list_settings(&review);
	}
	for (; note < result->notes.notes + result->notes.count; note++) {
		secret_remove_known(note->text, sizeof(note->text),
		    &exam->secrets);
		secret_remove_known(note->advice, sizeof(note->advice),
		    &exam->secrets);
	}
	json_decref(files);
	json_decref(review.running);
	json_decref(review.written);
	json_decref(review.unset);
	history_release(exam);
}
