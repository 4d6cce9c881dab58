/*
 * Finds the first cause in a chain of Python tracebacks.  An error in one of
 * vLLM's workers is followed by the tracebacks of the engine and of the API
 * server, whose exceptions only refer to the cause above.
 */
#include "effector/examine/examine.h"

#include "lib/str.h"

#define NAME_CHARACTERS	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."
/* The tracebacks of one failure have at most this many lines between them. */
#define GAP_LINES	30

static bool
ends_with(const char *name, size_t length, const char *ending)
{
	return length > strlen(ending) && strncmp(name + length -
	    strlen(ending), ending, strlen(ending)) == 0;
}

bool
traceback_is_exception(const char *line)
{
	const char *text = quote_skip_prefix(line);
	size_t length = strspn(text, NAME_CHARACTERS);
	const char *warning = strstr(line, "WARNING ");

	return (warning == NULL || warning > text) &&
	    (text[length] == '\0' || str_has_prefix(text + length, ": ")) &&
	    (ends_with(text, length, "Error") ||
	    ends_with(text, length, "Exception") ||
	    str_has_prefix(text, "Exception: "));
}

/* Return the length of a tag such as "(APIServer pid=70)", or 0. */
static size_t
get_tag_length(const char *line)
{
	return line[0] == '(' ? strcspn(line, ")") : 0;
}

static bool
have_same_tag(const char *one, const char *other)
{
	return get_tag_length(one) == get_tag_length(other) &&
	    strncmp(one, other, get_tag_length(one)) == 0;
}

/* Return true if the line is from an earlier process of the same name. */
static bool
is_predecessor(const char *line, const char *last)
{
	return get_tag_length(last) > 0 && !have_same_tag(line, last) &&
	    strncmp(line, last, strcspn(last, "=") + 1) == 0;
}

static bool
have_same_text(const char *one, const char *other)
{
	return strcmp(quote_skip_prefix(one), quote_skip_prefix(other)) == 0;
}

/* Check whether an exception has led to the next one, and so to the last. */
static bool
continues_chain(const char *line, const char *next, const char *last,
    bool is_linked)
{
	if (have_same_text(line, next))
		return true;
	/* The run before this one has ended in the same way. */
	if (have_same_text(line, last))
		return false;
	return is_linked || !have_same_tag(line, next) ||
	    /* Old versions of vLLM log the cause without a tag. */
	    (quote_skip_prefix(line) != line &&
	    quote_skip_prefix(next) == next);
}

size_t
traceback_find_cause(const struct examination *exam, size_t start, size_t last)
{
	const char *final = exam->log[last].text, *line, *text;
	bool is_linked = false, was_handled = false;
	size_t first = last, cause = last, gap = 0;

	for (size_t i = last; i-- > start && gap++ < GAP_LINES;) {
		line = exam->log[i].text;
		text = quote_skip_prefix(line);
		if (is_predecessor(line, final))
			break;
		was_handled |= str_has_prefix(text, "During handling of the");
		is_linked |= was_handled ||
		    str_has_prefix(text, "The above exception was the direct");
		if (strstr(text, "File \"") != NULL)
			gap = 0;
		if (!traceback_is_exception(line))
			continue;
		if (!continues_chain(line, exam->log[first].text, final,
		    is_linked))
			break;
		/* An exception that was being handled may be harmless. */
		if (was_handled && known_error_match_log(line) == NULL &&
		    known_error_match_log(exam->log[first].text) != NULL)
			break;
		first = i;
		if (strcasestr(text, "root cause") == NULL)
			cause = i;
		gap = 0;
		is_linked = was_handled = false;
	}
	return cause;
}
