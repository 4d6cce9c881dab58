/* Explains the deaths of a server's processes from what its log has shown. */
#include "core/diagnose/observe.h"

#include <signal.h>
#include <string.h>

#include "core/publish/row_text.h"
#include "lib/str.h"

const struct deaths *
observe_find_deaths(const struct finding_subject *subject)
{
	const struct backends *backends = subject->core->backends;
	const struct deaths *deaths;

	if (subject->status == NULL)
		return NULL;
	deaths = &backends_get_entry(backends,
	    (size_t)(subject->status - backends->statuses))->deaths;
	return deaths->is_fault ? deaths : NULL;
}

static void
explain_error(const struct backend_status *status,
    const struct known_error *error, struct diagnosis *found)
{
	if (error->cause != DIAGNOSIS_ERROR)
		found->cause = error->cause;
	found->weight = CLUE_STRONG;
	COPY(found->summary, error->summary);
	COPY(found->known_error, error->name);
	known_error_advise(found->advice, error, &(struct error_context){
	    .kind = status->kind, .is_contained = status->contained });
}

static void
explain_signal(int number, struct diagnosis *found)
{
	str_fmt(found->summary, sizeof(found->summary),
	    "its runner was killed by signal %d (%s)", number,
	    strsignal(number));
	if (number == SIGKILL || number == SIGTERM)
		COPY(found->advice, "find out which user or program sends the "
		    "signal");
}

/*
 * The texts omit the number of deaths, because any change to them starts
 * another examination.
 */
void
observe_deaths(const struct finding_subject *subject, struct diagnosis *found)
{
	const struct deaths *deaths = observe_find_deaths(subject);
	const struct known_error *error;

	if (deaths == NULL)
		return;
	error = deaths->crash.error;
	found->cause = DIAGNOSIS_EXIT;
	found->weight = CLUE_LIKELY;
	COPY(found->advice, "read the server's log with droverctl logs, and "
	    "try another version of the server or another model");
	if (error != NULL && (error->traits & ERROR_VAGUE) == 0)
		explain_error(subject->status, error, found);
	else if (deaths->victim.is_server)
		COPY(found->summary, "the server exits without being stopped");
	else if (deaths->crash.signal != 0)
		explain_signal(deaths->crash.signal, found);
	else
		COPY(found->summary, "its runner exits without being unloaded");
	COPY(found->explanation, found->summary);
}
