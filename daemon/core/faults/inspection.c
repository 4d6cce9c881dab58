#include "core/faults/inspection.h"

#include "core/publish/row_text.h"
#include "lib/clock.h"
#include "lib/time_scale.h"

bool
inspection_poll(struct inspection *inspection, struct faults *faults)
{
	const struct inspection_finding *finding;
	size_t i;

	if (inspection->pending && io_thread_is_idle(&inspection->thread)) {
		inspection->current = inspection->next;
		inspection->pending = false;
	}
	for (i = 0; i < inspection->current.count; i++) {
		finding = &inspection->current.findings[i];
		faults_confirm(faults, finding->class,
		    finding->backend[0] != '\0' ? finding->backend : NULL,
		    finding->device, finding->text);
	}
	return !inspection->pending &&
	    clock_ms(CLOCK_MONOTONIC) >= inspection->due_ms;
}

void
inspection_start(struct inspection *inspection, int64_t interval_ms,
    void (*run)(void *context), void *context)
{
	if (inspection->due_ms == 0)
		io_thread_init(&inspection->thread, run, context);
	inspection->due_ms = clock_ms(CLOCK_MONOTONIC) +
	    policy_time(interval_ms);
	inspection->next.count = 0;
	inspection->pending = io_thread_wake(&inspection->thread);
}

void
inspection_add(struct inspection *inspection, enum fault_class class,
    const char *backend, const char *device, const char *text)
{
	struct inspection_finding *finding;

	if (inspection->next.count == INSPECTION_FINDINGS_MAX)
		return;
	finding = &inspection->next.findings[inspection->next.count++];
	finding->class = class;
	COPY(finding->backend, backend);
	COPY(finding->device, device);
	COPY(finding->text, text);
}
