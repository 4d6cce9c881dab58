/* Stops and starts backends, and suspends the machine; see drover-sleep(7). */
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "lib/spawn.h"
#include "rules/plan.h"

static int
run_systemctl(const char *option, const char *verb, const char *unit)
{
	char *words[] = { (char *)"systemctl", (char *)option, (char *)verb,
		(char *)"--", (char *)unit, NULL };

	/* The last line of output becomes the result, so include the errors. */
	return spawn_wait(spawn_program(&(struct spawn_options){
	    .argv = words }, SPAWN_NULL, STDOUT_FILENO, STDOUT_FILENO)) == 0 ?
	    STEP_CODE_DONE : STEP_CODE_REFUSED;
}

static int
control_backend(const struct step_context *asked, bool starts)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	const char *verb = starts ? "start" : "stop";
	struct owner owner;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	if (backend->command[0] != '\0')
		return starts ? backend_start_command(asked, backend) :
		    backend_stop_command(asked, backend);
	owner = owner_configured(backend);
	if (owner.kind != DROVER_REPAIR_UNIT)
		return container_control(&owner, verb);
	return unit_control(&owner, verb) == 0 ? STEP_CODE_DONE :
	    STEP_CODE_REFUSED;
}

int
backend_stop(const struct step_context *asked)
{
	return control_backend(asked, false);
}

int
backend_wake(const struct step_context *asked)
{
	return control_backend(asked, true);
}

/* The option makes systemctl refuse while a user is logged in. */
int
node_suspend(const struct step_context *asked)
{
	if (asked->config->node.idle_suspend_ms == 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "node.idle_suspend is not set");
	return run_systemctl("--check-inhibitors=yes", "suspend", NULL);
}
