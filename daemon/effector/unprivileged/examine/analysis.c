/* Parses the evidence, and runs the checks on it. */
#include "effector/examine/examine_gpu.h"

#include "lib/str.h"
#include "lib/util.h"

static const struct {
	bool		(*run)(struct examination *exam);
	const char	*subject;
} checks[] = {
#define CHECK(name, subject)	{ check_##name, subject },
#include "effector/unprivileged/examine/checks.def"
#undef CHECK
};

bool
examine_is_gone(const struct examination *exam)
{
	return exam->server == 0 &&
	    exam->symptoms.state == DROVER_BACKEND_STATE_DOWN;
}

bool
examine_is_stalled(const struct examination *exam)
{
	const struct symptoms *symptoms = &exam->symptoms;

	if (exam->exit.count > 0 || symptoms->class == FAULT_BACKEND_EMPTY ||
	    symptoms->class == FAULT_BACKEND_BADOUTPUT ||
	    symptoms->class == FAULT_MODEL_MISSING ||
	    symptoms->class == FAULT_MODEL_OFFGPU)
		return false;
	return (symptoms->error[0] == '\0' && !symptoms->has_logged_failures) ||
	    strcasestr(symptoms->error, "timed out") != NULL ||
	    strcasestr(symptoms->error, "timeout") != NULL ||
	    strcasestr(symptoms->error, "deadline") != NULL;
}

static void
run_checks(struct examination *exam)
{
	message_choose(exam);
	for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
		if (checks[i].run(exam))
			APPEND(exam->checked, "%s%s", exam->checked[0] != '\0' ?
			    ", " : "", checks[i].subject);
}

/* Sizes explain an eviction or a conflict of contexts, but not an expiry. */
static void
add_reloads(struct examination *exam)
{
	const struct diagnosis *observed = &exam->symptoms.observed;

	(void)clue_add_observed(exam, observed, observed->weight,
	    observed->weight > CLUE_LIKELY ? TOPIC(SIZE) : 0);
}

/* Only the server's owner knows how the server itself has exited. */
static void
add_deaths(struct examination *exam)
{
	const struct diagnosis *observed = &exam->symptoms.observed;

	if (exam->exit.count > 0) {
		message_choose(exam);
		(void)check_failure(exam);
	}
	if (exam->clue_count > 0 && exam->clues[0].cause == observed->cause)
		return;
	/* The core ignores a cause that differs from the observed one. */
	exam->clue_count = 0;
	(void)clue_add_observed(exam, observed, observed->weight, TOPICS_ANY);
}

void
analysis_run(struct examination *exam, struct analysis *analysis)
{
	history_parse_owner(exam);
	history_parse_file(exam);
	if (exam->symptoms.gpu.wants_setup)
		gpu_setup_make(exam);
	else if (exam->symptoms.class == FAULT_MODEL_OFFGPU)
		(void)check_gpu(exam);
	else if (exam->symptoms.class == FAULT_MODEL_RELOADING)
		add_reloads(exam);
	else if (exam->symptoms.class == FAULT_BACKEND_UNSTABLE)
		add_deaths(exam);
	else
		run_checks(exam);
	analysis->setup = exam->setup;
	memcpy(analysis->clues, exam->clues, sizeof(analysis->clues));
	analysis->clue_count = exam->clue_count;
	str_clip(analysis->message, sizeof(analysis->message), exam->message);
	str_clip(analysis->checked, sizeof(analysis->checked), exam->checked);
	analysis->has_log = exam->has_log;
	history_release(exam);
}
