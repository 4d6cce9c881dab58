#include "router/translate/json_template.h"

#include <string.h>

#include "router/protocol/json_index.h"

/* White space between tokens is dropped, since a model may see this text. */
static void
add_escaped(struct json_writer *to, struct json_part value)
{
	bool quoted = false, escaped = false;
	size_t i;
	char c;

	for (i = 0; i < value.length; i++) {
		c = value.at[i];
		quoted ^= c == '"' && !escaped;
		escaped = c == '\\' && !escaped;
		if (c == '"' || c == '\\')
			json_writer_add(to, "\\", 1);
		if (quoted || (unsigned char)c > ' ')
			json_writer_add(to, &c, 1);
	}
}

static void
add_part(struct json_writer *to, char conversion, struct json_part part)
{
	if (conversion == 'v')
		json_writer_add(to, part.at, part.length);
	else if (conversion == 'q')
		add_escaped(to, part);
	else if (json_part_has_text(part))
		json_writer_add(to, part.at + 1, part.length - 2);
}

void
json_template_list(struct json_writer *to, const char *template,
    va_list arguments)
{
	const struct json_writer *text;

	for (; *template != '\0'; template++) {
		if (*template != '%') {
			json_writer_add(to, *template == '\'' ? "\"" : template,
			    1);
			continue;
		}
		switch (*++template) {
		case 't':
			text = va_arg(arguments, const struct json_writer *);
			json_writer_add(to, text->bytes, text->length);
			to->failed |= text->failed;
			break;
		case 's':
			json_writer_string(to, va_arg(arguments, const char *));
			break;
		case 'd':
			json_writer_integer(to, va_arg(arguments, int));
			break;
		case ',':
			if (to->length > 0 &&
			    strchr("[{", to->bytes[to->length - 1]) == NULL)
				json_writer_add(to, ",", 1);
			break;
		default:
			add_part(to, *template,
			    va_arg(arguments, struct json_part));
		}
	}
}

void
json_template(struct json_writer *to, const char *template, ...)
{
	va_list arguments;

	va_start(arguments, template);
	json_template_list(to, template, arguments);
	va_end(arguments);
}
