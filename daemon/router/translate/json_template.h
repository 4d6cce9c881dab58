/*
 * Writes JSON from a template and pieces of another JSON text.  Requests are
 * translated this way because a tree of values can take thirty times the
 * memory of its text.  Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSLATE_JSON_TEMPLATE_H
#define DROVER_ROUTER_TRANSLATE_JSON_TEMPLATE_H

#include <stdarg.h>

#include "lib/json_writer.h"

/*
 * Append the template, in which ' stands for a double quote, and:
 *
 *	%v	a struct json_part, unchanged
 *	%c	the characters of such a string; nothing for any other value
 *	%q	such a value, escaped for use inside a string
 *	%t	the bytes of a struct json_writer, passed by address
 *	%s	a C string, as a JSON string
 *	%d	an int
 *	%,	a comma, unless an object or array has just been opened
 */
void	json_template(struct json_writer *to, const char *template, ...);
void	json_template_list(struct json_writer *to, const char *template,
	    va_list arguments);

#endif
