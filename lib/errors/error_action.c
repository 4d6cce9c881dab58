/* Words the actions of error_actions.def for one server. */
#include "errors/error_action.h"

#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"

struct action_wording {
	const char	*kind, *text;
};

/* AMD's families that run with the code of their largest member. */
static const struct {
	const char	*family, *version;
} overrides[] = {
	{ "gfx103", "10.3.0" },
	{ "gfx110", "11.0.0" },
	{ "gfx115", "11.0.0" },
};

/* A message can also list the supported targets, so rely on the label. */
static const char *
find_radeon_target(const char *message)
{
	static const char *const labels[] = { "gfx_target=", "gpu_type=",
		"GPU arch : " };
	const char *at;

	for (size_t i = 0; message != NULL && i < ARRAY_SIZE(labels); i++)
		if ((at = strstr(message, labels[i])) != NULL)
			return at + strlen(labels[i]);
	return "";
}

static void
name_radeon_override(char *advice, const struct error_context *context)
{
	const char *target = find_radeon_target(context->message);

	for (size_t i = 0; i < ARRAY_SIZE(overrides); i++)
		if (str_has_prefix(target, overrides[i].family))
			str_fmt(advice, DIAGNOSIS_ADVICE_BYTES, "set "
			    "HSA_OVERRIDE_GFX_VERSION=%s and restart the "
			    "server; a build for Vulkan is an alternative",
			    overrides[i].version);
}

static void
add_uvm_commands(char *advice, const struct error_context *context)
{
	static const char reload[] = "rmmod nvidia_uvm && modprobe nvidia_uvm";

	if (context->stop_command != NULL && context->start_command != NULL)
		str_add(advice, DIAGNOSIS_ADVICE_BYTES, "; run \"%s\", \"%s\" "
		    "and \"%s\"", context->stop_command, reload,
		    context->start_command);
	else
		str_add(advice, DIAGNOSIS_ADVICE_BYTES, "; stop the server, "
		    "run \"%s\" and start the server", reload);
	str_add(advice, DIAGNOSIS_ADVICE_BYTES, "; see drover-model-offgpu(7)");
}

static void
name_container_devices(char *advice, const struct error_context *context)
{
	if (context->is_contained)
		str_fmt(advice, DIAGNOSIS_ADVICE_BYTES, "create the container "
		    "again with %s", context->has_nvidia_gpu ? "--gpus all; "
		    "with CDI, use --device nvidia.com/gpu=all" : "--device "
		    "/dev/kfd --device /dev/dri; add the groups that own them");
}

static void
add_rocm_version(char *advice, const struct error_context *context)
{
	if (context->has_other_gpu)
		str_add(advice, DIAGNOSIS_ADVICE_BYTES, "; an AMD GPU needs "
		    "the driver of ROCm 7");
}

#define KINDS(...)							\
	.kinds = (const struct action_wording[]){ __VA_ARGS__, { NULL, NULL } }

static const struct {
	const char	*text, *contained;
	const struct action_wording *kinds;
	void		(*refine)(char *advice,
			    const struct error_context *context);
} actions[] = {
#define ACTION(NAME, ...)	{ .text = __VA_ARGS__ },
#include "errors/error_actions.def"
#undef ACTION
};

void
error_action_write(char advice[DIAGNOSIS_ADVICE_BYTES],
    enum error_action action, const struct error_context *context)
{
	const struct action_wording *wording = actions[action].kinds;
	const char *text = actions[action].text;

	for (; wording != NULL && wording->kind != NULL; wording++)
		if (backend_kind_of_name(wording->kind) == context->kind)
			text = wording->text;
	if (context->is_contained && actions[action].contained != NULL)
		text = actions[action].contained;
	str_clip(advice, DIAGNOSIS_ADVICE_BYTES, text);
	if (actions[action].refine != NULL)
		actions[action].refine(advice, context);
}
