#include "core/modules.h"

#include <stddef.h>

#include "lib/util.h"

static const struct {
	const char			*name;
	const struct core_module	*hooks;
	size_t				 state_offset;
} table[] = {
#define MODULE(name)							\
	{ #name, &name##_module, offsetof(struct core_modules, name) },
#include "core/modules.def"
#undef MODULE
};

static void *
get_state(struct core_modules *modules, size_t i)
{
	return (char *)modules + table[i].state_offset;
}

int
modules_start(struct core_modules *modules,
    const struct core_services *services, const char **failed)
{
	int error = 0;

#define MODULE(name)	modules->name.core = services;
#include "core/modules.def"
#undef MODULE
	for (size_t i = 0; error == 0 && i < ARRAY_SIZE(table); i++) {
		modules->started++;
		if (table[i].hooks->start != NULL)
			error = table[i].hooks->start(get_state(modules, i));
		if (error != 0)
			*failed = table[i].name;
	}
	return error;
}

static void
call_hook(struct core_modules *modules, size_t i, void (*hook)(void *state))
{
	if (hook != NULL)
		hook(get_state(modules, i));
}

void
modules_sample(struct core_modules *modules)
{
	for (size_t i = 0; i < modules->started; i++)
		call_hook(modules, i, table[i].hooks->sample);
}

void
modules_detect(struct core_modules *modules)
{
	for (size_t i = 0; i < modules->started; i++)
		call_hook(modules, i, table[i].hooks->detect);
}

void
modules_poll(struct core_modules *modules)
{
	for (size_t i = 0; i < modules->started; i++)
		call_hook(modules, i, table[i].hooks->poll);
}

void
modules_tick(struct core_modules *modules)
{
	for (size_t i = 0; i < modules->started; i++)
		call_hook(modules, i, table[i].hooks->tick);
}

void
modules_reload(struct core_modules *modules)
{
	for (size_t i = 0; i < modules->started; i++)
		call_hook(modules, i, table[i].hooks->reload);
}

void
modules_stop(struct core_modules *modules)
{
	for (size_t i = modules->started; i-- > 0;)
		call_hook(modules, i, table[i].hooks->stop);
}

void
modules_free(struct core_modules *modules)
{
	for (size_t i = modules->started; i-- > 0;)
		call_hook(modules, i, table[i].hooks->free);
}
