/* Saves the planner's input for droverctl why. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/heal/healer.h"
#include "lib/clock.h"
#include "plan/snapshot.h"
#include "process/log.h"

/* Keep the input in memory until the plan's ID is known. */
void
healer_capture_input(struct healer *healer, const struct planner_case *input)
{
	const struct planner_plan *made = &healer->planned;

	json_decref(healer->input);
	healer->input_fault = input->fault->id;
	healer->input = json_pack("{s:o, s:I, s:s, s:s}", "input",
	    snapshot_write(input), "wall_ms",
	    (json_int_t)(clock_ms(CLOCK_REALTIME)), "reason",
	    made->reason, "steps", made->text);
}

void
healer_save_input(struct healer *healer, int64_t plan)
{
	char name[PLANNER_INPUTS_NAME_MAX + 1];
	int error;

	if (healer->input == NULL)
		return;
	if (plan != 0)
		snprintf(name, sizeof(name), "%" PRId64, plan);
	else
		snprintf(name, sizeof(name), "f%" PRId64, healer->input_fault);
	error = planner_inputs_save(healer->state_directory, name,
	    healer->input);
	if (error != 0)
		log_warnx("cannot write %s/inputs/%s.json: %s",
		    healer->state_directory, name, strerror(-error));
	healer_drop_input(healer);
}

void
healer_drop_input(struct healer *healer)
{
	json_decref(healer->input);
	healer->input = NULL;
}
