#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config/config.h"
#include "config/form.h"
#include "config/value.h"
#include "lib/str.h"
#include "lib/util.h"

#define LOCALHOST	"localhost:"

/* A separator of '\0' marks a listen address. */
static const struct text_form {
	const char	*section;
	const char	*name;
	char		 separator;
} forms[] = {
#define WORDS(section, name, separator)	{ #section, #name, separator },
#define LISTEN(section, name)		{ #section, #name, '\0' },
#include <drover/tables/config.def>
};

static const struct text_form *
form_of(const struct config_parameter *parameter)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forms); i++)
		if (strcmp(forms[i].section, parameter->section) == 0 &&
		    strcmp(forms[i].name, parameter->name) == 0)
			return &forms[i];
	return NULL;
}

char
form_separator(const struct config_parameter *parameter)
{
	const struct text_form *form = form_of(parameter);

	return form != NULL ? form->separator : '\0';
}

bool
form_is_listen(const struct config_parameter *parameter)
{
	const struct text_form *form = form_of(parameter);

	return form != NULL && form->separator == '\0';
}

/*
 * Normalize separators to single spaces.  Text with no words is left
 * unchanged, because "" may mean "all".
 */
static void
join_words(char *text)
{
	const char *from = text;
	char *to = text;

	if (text[strspn(text, " ,")] == '\0')
		return;
	for (from += strspn(from, " ,"); *from != '\0';
	    from += strspn(from, " ,")) {
		if (to != text)
			*to++ = ' ';
		while (*from != '\0' && *from != ' ' && *from != ',')
			*to++ = *from++;
	}
	*to = '\0';
}

static char *
listen_text(const char *text, int length)
{
	const int name = (int)strlen(LOCALHOST);
	char *whole;

	if (length > 0 && text[0] == ':' &&
	    memchr(text + 1, ':', (size_t)length - 1) == NULL)
		return asprintf(&whole, "0.0.0.0%.*s", length, text) < 0 ?
		    NULL : whole;
	if (length >= name && strncasecmp(text, LOCALHOST, (size_t)name) == 0)
		return asprintf(&whole, "127.0.0.1:%.*s", length - name,
		    text + name) < 0 ? NULL : whole;
	return strndup(text, (size_t)length);
}

char *
form_text(const struct config_parameter *parameter, const char *text,
    size_t length)
{
	char *copy;

	if (form_is_listen(parameter))
		return listen_text(text, (int)length);
	copy = strndup(text, length);
	if (copy != NULL && form_separator(parameter) == ' ')
		join_words(copy);
	return copy;
}

/* Extract the host from HOST:PORT, without brackets. */
static void
host_of(const char *text, char host[96])
{
	const char *port = strrchr(text, ':');

	text += *text == '[';
	snprintf(host, 96, "%.*s", port == NULL || port < text ? 0 :
	    (int)(port - text) - (port[-1] == ']'), text);
}

static bool
is_loopback(const char *host)
{
	return strcasecmp(host, "localhost") == 0 || str_has_prefix(host,
	    "127.") || strcmp(host, "::1") == 0;
}

bool
config_is_own_router(const struct config *config, const char *url)
{
	const char *listen = config->router.listen;
	const char *port = strrchr(listen, ':'), *asked;
	char own[96], host[96], authority[128];

	if (sscanf(url, "%*[htps]://%127[^/]", authority) != 1 ||
	    (asked = strrchr(authority, ':')) == NULL || port == NULL ||
	    strcmp(port, asked) != 0)
		return false;
	host_of(listen, own);
	host_of(authority, host);
	return strcasecmp(own, host) == 0 || (is_loopback(host) &&
	    (is_loopback(own) || strcmp(own, "0.0.0.0") == 0 ||
	    strcmp(own, "::") == 0));
}

bool
config_normal(const char *path, const char *value, char *text, size_t size)
{
	int index = config_parameter_find(path);
	char message[VALUE_MESSAGE_BYTES];
	uint64_t field = 0;

	if (index < 0 || value_is_text(config_parameters[index].type) ||
	    value_read(&config_parameters[index], value, strlen(value), &field,
	    message) != 0)
		return false;
	(void)value_write(&config_parameters[index], &field, text, size);
	return true;
}
