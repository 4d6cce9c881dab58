/* Applies the catalogue of errors to the examined server and its node. */
#include "effector/examine/examine_gpu.h"

#include "lib/str.h"

#define COMMAND_BYTES	(OWNER_TEXT_BYTES + 32)

bool
advice_concerns_gpu(const struct examination *exam,
    const struct known_error *error)
{
	unsigned int vendors = exam->symptoms.gpu.vendors;

	if (!known_error_is_of_gpu(error))
		return false;
	if (error->vendor == ERROR_VENDOR_ANY)
		return true;
	if (vendors == GPU_VENDOR_NVIDIA || vendors == GPU_VENDOR_OTHER)
		return (error->vendor == ERROR_VENDOR_NVIDIA) ==
		    (vendors == GPU_VENDOR_NVIDIA);
	/* The vendor is uncertain, and a routine error is weak evidence. */
	return (error->traits & ERROR_ROUTINE) == 0;
}

/* Returns the buffer, or NULL if the owner has no such command. */
static const char *
format_command(char command[COMMAND_BYTES], const struct owner *owner,
    const char *verb)
{
	const char *program;

	if (owner->kind == DROVER_REPAIR_UNIT)
		program = owner->of_user ? "systemctl --user" : "systemctl";
	else if (owner->kind == DROVER_REPAIR_CONTAINER)
		program = owner->podman ? "podman" : "docker";
	else
		return NULL;
	str_fmt(command, COMMAND_BYTES, "%s %s %s", program, verb, owner->name);
	return command;
}

void
advice_write(char advice[DIAGNOSIS_ADVICE_BYTES],
    const struct examination *exam, enum error_action action,
    const char *message)
{
	unsigned int vendors = exam->symptoms.gpu.vendors;
	char stop[COMMAND_BYTES], start[COMMAND_BYTES];

	error_action_write(advice, action, &(struct error_context){
	    .kind = exam->symptoms.kind, .message = message,
	    .is_contained = gpu_is_contained(exam),
	    .has_nvidia_gpu = (vendors & GPU_VENDOR_NVIDIA) != 0,
	    .has_other_gpu = (vendors & GPU_VENDOR_OTHER) != 0,
	    .stop_command = format_command(stop, &exam->owner, "stop"),
	    .start_command = format_command(start, &exam->owner, "start") });
}
