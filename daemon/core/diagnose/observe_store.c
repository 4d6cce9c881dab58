/* Derives the causes of the faults that concern a model store. */
#include "core/diagnose/observe.h"

#include "core/servers/model_stores.h"
#include "core/servers/pull_watch.h"

void
observe_failed_pull(const struct finding_subject *subject,
    struct diagnosis *found)
{
	pull_watch_diagnose(subject->core->pull_watch, subject->device, found);
}

void
observe_full_disk(const struct finding_subject *subject,
    struct diagnosis *found)
{
	model_stores_diagnose(subject->core->model_stores, subject->device,
	    found);
}
