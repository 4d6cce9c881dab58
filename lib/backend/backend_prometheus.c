#include "backend/backend_prometheus.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES_MAX	1024

static double *
field(struct server_metrics *metrics, const struct metric_name *name)
{
	return (double *)((char *)metrics + name->offset);
}

/* Skip {label="value",...}.  A value may contain any character. */
static const char *
skip_labels(const char *text)
{
	int quoted = 0;

	if (*text != '{')
		return text;
	for (text++; *text != '\0'; text++) {
		if (quoted && *text == '\\' && text[1] != '\0')
			text++;
		else if (*text == '"')
			quoted = !quoted;
		else if (*text == '}' && !quoted)
			return text + 1;
	}
	return text;
}

static bool
name_matches(const char *line, size_t length, const char *name)
{
	size_t i;

	for (i = 0; i < length && name[i] != '\0'; i++)
		if (line[i] != name[i] && (name[i] != ':' || line[i] != '_'))
			return false;
	return i == length && name[i] == '\0';
}

/* Detect the per-priority series in which SGLang repeats its queue metrics. */
static bool
is_priority_series(const char *labels)
{
	static const char priority[] = "priority=\"";
	const char *at = strstr(labels, priority);

	return at != NULL && at[sizeof(priority) - 1] != '"';
}

static void
add_sample(struct server_metrics *metrics, const struct metric_name *name,
    const char *labels)
{
	const char *text = skip_labels(labels);
	double value, *sum = field(metrics, name);
	char *end;

	if (text != labels && ((name->label != NULL &&
	    strstr(labels, name->label) == NULL) ||
	    (name->has_total && is_priority_series(labels))))
		return;
	/* droverd stays in the C locale. */
	value = strtod(text, &end);
	if (end == text || !isfinite(value) || value < 0 ||
	    (*end != '\0' && !isspace((unsigned char)*end)))
		return;
	if (isnan(*sum))
		*sum = value;
	else
		*sum = name->highest ? fmax(*sum, value) : *sum + value;
}

int
server_metrics_parse(const char *body, size_t length,
    const struct metric_name *names, size_t count,
    struct server_metrics *metrics)
{
	const char *end = body + length, *newline;
	char line[LINE_BYTES_MAX];
	size_t bytes, i, word, known = 0;

	*metrics = (struct server_metrics){ NAN, NAN, NAN, NAN, NAN, NAN, NAN,
		NAN, NAN, NAN, NAN };
	for (; body < end; body = newline + 1) {
		newline = memchr(body, '\n', (size_t)(end - body));
		if (newline == NULL)
			newline = end;
		bytes = (size_t)(newline - body);
		if (bytes >= sizeof(line) || *body == '#')
			continue;
		memcpy(line, body, bytes);
		line[bytes] = '\0';
		word = strcspn(line, "{ \t");
		for (i = 0; i < count; i++)
			if (name_matches(line, word, names[i].name))
				add_sample(metrics, &names[i], line + word);
	}
	for (i = 0; i < count; i++)
		known += !isnan(*field(metrics, &names[i]));
	return known > 0 ? 0 : -EBADMSG;
}
