#include "effector/builtin.h"
#include "lib/util.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct builtin builtins[] = {
	{ "backend.restart", backend_restart, backend_restart_probe },
	{ "model.load", model_load, model_load_probe },
	{ "model.keep", model_keep, model_load_probe },
	{ "model.pull", model_pull, model_pull_probe },
	{ "model.repair", model_repair, NULL },
	{ "model.remove", model_remove, NULL },
	{ "model.unload", model_unload, model_unload_probe },
	{ "disk.clean", disk_clean, NULL },
	{ "backend.start", backend_start, NULL },
	{ "backend.reload", backend_reload, NULL },
	{ "backend.stop", backend_stop, NULL },
	{ "backend.wake", backend_wake, NULL },
	{ "node.suspend", node_suspend, NULL },
	{ "tune.try", tune_try, NULL },
	{ "tune.keep", tune_keep, NULL },
	{ "tune.undo", tune_undo, NULL },
};

const struct builtin *
builtin_find(const char *op)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(builtins); i++)
		if (strcmp(builtins[i].op, op) == 0)
			return &builtins[i];
	return NULL;
}

static char note[128];

void
builtin_note(const char *format, ...)
{
	va_list list;

	va_start(list, format);
	(void)vsnprintf(note, sizeof(note), format, list);
	va_end(list);
}

int
builtin_say(int code, const char *format, ...)
{
	va_list list;

	fputs(note, stdout);
	note[0] = '\0';
	va_start(list, format);
	vprintf(format, list);
	va_end(list);
	putchar('\n');
	return code;
}
