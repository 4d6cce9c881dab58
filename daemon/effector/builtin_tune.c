/*
 * Tuning trials, which try a new value for one setting (knob).  A trial value
 * is not stored with the values that tuning has kept, so any other start of
 * the backend omits it.  A router setting is only recorded; the core reads the
 * file and publishes the value to the routers.
 */
#include <string.h>

#include "effector/builtin.h"
#include "effector/tuned.h"
#include "lib/json_get.h"
#include "process/log.h"
#include "rules/plan.h"

#define ANSWER_MS	5000

/* The backend, setting and stored values of a tuning step. */
struct tune_step {
	const struct config_backend_entry	*backend;
	struct knob_setting			 setting;
	struct tuned				 tuned;
	char					 directory[PLACE_BYTES];
};

void
tune_command(const struct builtin_case *asked,
    const struct config_backend_entry *backend,
    char command[KNOB_COMMAND_BYTES])
{
	struct tuned tuned = { .count = 0 };
	char directory[PLACE_BYTES];
	int error = 0;

	if (backend->tune[0] != '\0' && (error = place_open(
	    asked->state_directory, TUNED_DIRECTORY, directory)) == 0) {
		tuned_read(&tuned, directory, backend);
		memset(&tuned.runs, 0, sizeof(tuned.runs));
		tuned_values(&tuned, backend, &tuned.runs);
		if (asked->trial != NULL)
			knob_set(&tuned.runs, asked->trial);
		error = tuned_write(&tuned, directory, backend);
	}
	if (error != 0)
		log_warnx("%s/" TUNED_DIRECTORY ": %s", asked->state_directory,
		    strerror(-error));
	knob_command(backend, &tuned.runs, command);
}

/* Prepare a step.  Returns STEP_CODE_DONE, or prints the reason for failure. */
static int
prepare_step(const struct builtin_case *asked, struct tune_step *step)
{
	int error;

	step->backend = builtin_backend(asked);
	if (step->backend == NULL)
		return STEP_CODE_REFUSED;
	if (!knob_read(&step->setting, asked->argument))
		return builtin_say(STEP_CODE_REFUSED, "%s is not a valid "
		    "tuning setting", asked->argument);
	error = place_open(asked->state_directory, TUNED_DIRECTORY,
	    step->directory);
	if (error != 0)
		return builtin_say(STEP_CODE_NOT_NOW, "%s/" TUNED_DIRECTORY
		    ": %s", asked->state_directory, strerror(-error));
	tuned_read(&step->tuned, step->directory, step->backend);
	return STEP_CODE_DONE;
}

static int
save(const struct builtin_case *asked, const struct tune_step *step)
{
	int error = tuned_write(&step->tuned, step->directory, step->backend);

	return error == 0 ? STEP_CODE_DONE : builtin_say(STEP_CODE_NOT_NOW,
	    "%s/" TUNED_DIRECTORY ": %s", asked->state_directory,
	    strerror(-error));
}

/*
 * Restart the backend with the trial value or, if that is NULL, with only the
 * values that tuning has kept.
 */
static int
restart(const struct builtin_case *asked, const struct knob_setting *trial)
{
	struct builtin_case again = *asked;

	again.argument = "";
	again.trial = trial;
	return backend_restart(&again);
}

/* Like restart(), but for a router setting, so the server keeps running. */
static int
reroute(const struct builtin_case *asked, struct tune_step *step,
    const struct knob_setting *trial)
{
	struct knob_values values = { 0 };
	enum knob_number knob;
	int code;

	tuned_values(&step->tuned, step->backend, &values);
	if (trial != NULL)
		knob_set(&values, trial);
	for (knob = 0; knob < KNOBS; knob++)
		if (knob_is_of_router(knob))
			memcpy(step->tuned.runs.of[knob], values.of[knob],
			    KNOB_VALUE_BYTES);
	code = save(asked, step);
	return code != STEP_CODE_DONE ? code : builtin_say(code,
	    "requests are now routed with%s %s", trial == NULL ? "out" : "",
	    asked->argument);
}

/* Return llama-server's context length per request, or 0 if unknown. */
static json_int_t
context_of(const struct config_backend_entry *backend)
{
	json_t *object;
	json_int_t tokens;

	(void)ask(backend, "/props", NULL, ANSWER_MS, &object);
	tokens = json_get_integer(json_object_get(object,
	    "default_generation_settings"), "n_ctx");
	json_decref(object);
	return tokens;
}

int
tune_try(const struct builtin_case *asked)
{
	struct tune_step step;
	json_int_t before, after;
	int code = prepare_step(asked, &step);

	if (code != STEP_CODE_DONE)
		return code;
	if (!knob_is_tuned(step.setting.knob, step.backend))
		return builtin_say(STEP_CODE_REFUSED, "the backend's tune "
		    "setting does not list %s", knobs[step.setting.knob].name);
	if (knob_is_of_router(step.setting.knob))
		return reroute(asked, &step, &step.setting);
	before = context_of(step.backend);
	code = restart(asked, &step.setting);
	after = code == STEP_CODE_DONE ? context_of(step.backend) : 0;
	if (code == STEP_CODE_DONE && (after == 0 || after >= before))
		return code;
	/* Revert now, because a rollback from the leader may take a while. */
	(void)restart(asked, NULL);
	if (code == STEP_CODE_DONE)
		return builtin_say(STEP_CODE_REFUSED, "%s reduces the context "
		    "to %lld tokens from %lld",
		    asked->argument, (long long)after, (long long)before);
	return builtin_say(STEP_CODE_REFUSED, "the backend does not work with "
	    "%s; see %s/backends/%s.log",
	    asked->argument, asked->state_directory,
	    step.backend->name);
}

int
tune_keep(const struct builtin_case *asked)
{
	struct tune_step step;
	int code = prepare_step(asked, &step);

	if (code != STEP_CODE_DONE)
		return code;
	tuned_keep(&step.tuned, &step.setting);
	code = save(asked, &step);
	return code != STEP_CODE_DONE ? code : builtin_say(code,
	    "%s is now the permanent setting", asked->argument);
}

static bool
runs_as_kept(const struct builtin_case *asked, const struct tune_step *step)
{
	struct knob_values values = { 0 };
	struct supervised_child child;
	enum knob_number knob;

	tuned_values(&step->tuned, step->backend, &values);
	for (knob = 0; knob < KNOBS; knob++)
		if (strcmp(values.of[knob], step->tuned.runs.of[knob]) != 0)
			return false;
	return supervised_read(asked->directory, step->backend->name,
	    &child) == 0 && supervised_lives(&child);
}

int
tune_undo(const struct builtin_case *asked)
{
	struct tune_step step;
	int code = prepare_step(asked, &step);

	if (code != STEP_CODE_DONE)
		return code;
	tuned_forget(&step.tuned, &step.setting);
	if (knob_is_of_router(step.setting.knob))
		return reroute(asked, &step, NULL);
	code = save(asked, &step);
	if (code != STEP_CODE_DONE)
		return code;
	if (runs_as_kept(asked, &step))
		return builtin_say(code, "the backend is running without %s",
		    asked->argument);
	return restart(asked, NULL);
}
