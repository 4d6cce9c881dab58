#include "detect/requests/finding_list.h"

#include <stdarg.h>
#include <string.h>

#include "lib/str.h"
#include "replica/model_name.h"

struct finding_row *
finding_list_add(struct finding_list *list, enum fault_class class,
    const char *device, const char *format, ...)
{
	struct finding_row *row;
	va_list arguments;

	if (list->count == FINDING_ROWS_MAX)
		return NULL;
	row = memset(&list->rows[list->count++], 0, sizeof(*row));
	row->class = class;
	model_name_shorten(row->device, device);
	va_start(arguments, format);
	str_vfmt(row->text, sizeof(row->text), format, arguments);
	va_end(arguments);
	return row;
}

struct finding_row *
finding_list_find(struct finding_list *list, int64_t class, const char *device)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->rows[i].class == class &&
		    model_name_same(list->rows[i].device, device))
			return &list->rows[i];
	return NULL;
}
