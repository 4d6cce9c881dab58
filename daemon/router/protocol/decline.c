
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "lib/util.h"
#include "router/protocol/outcome.h"

#define QUOTA		429, 429, TICKET_DECLINED_QUOTA, 0
/* Status 500 is excluded: it means that the KV cache of all slots is full. */
#define OVERFLOW	200, 400, TICKET_DECLINED_CONTEXT, 0
#define LACKS(what)	200, 501, TICKET_DECLINED_CAPABILITY, MODEL_##what

static const struct decline {
	const char		*pattern;
	int			 least_status, most_status;
	enum ticket_declined	 reason;
	unsigned int		 capability;
} declines[] = {
	{ "*quota*", QUOTA },
	{ "*rate?limit*", QUOTA },
	{ "*usage limit*", QUOTA },
	{ "*exceed* context [sl][ie][zn]*", OVERFLOW },	/* size, length */
	{ "*er than the *context [sl][ie][zn]*", OVERFLOW },
	{ "*maximum context length*", OVERFLOW },
	{ "*maximum model length*", OVERFLOW },
	{ "*maximum allowed length*", OVERFLOW },
	{ "*does not support tools*", LACKS(TOOLS) },
	{ "tools param requires*", LACKS(TOOLS) },
	{ "*requires --enable-auto-tool-choice*", LACKS(TOOLS) },
	{ "image input is not supported*", LACKS(VISION) },
	{ "*missing data required for image input*", LACKS(VISION) },
	{ "*is not a multimodal model*", LACKS(VISION) },
	{ "*does not support embeddings*", LACKS(EMBEDDING) },
	{ "*does not support matryoshka*", LACKS(DIMENSIONS) },
};

static uint32_t
most_tokens(const char *message)
{
	unsigned long number, most = 0;
	char *end;

	while ((message = strpbrk(message, "0123456789")) != NULL) {
		number = strtoul(message, &end, 10);
		if (number > most && number < UINT32_MAX &&
		    (str_has_prefix(end, " tokens") ||
		    str_has_prefix(end, " input tokens")))
			most = number;
		message = end;
	}
	return (uint32_t)most;
}

enum ticket_declined
decline_parse(int status, const char *body, size_t length, uint32_t *demanded)
{
	const struct decline *one;
	char message[512];

	outcome_message(body, length, message, sizeof(message));
	for (one = declines; one < declines + ARRAY_SIZE(declines); one++) {
		if (status < one->least_status || status > one->most_status ||
		    fnmatch(one->pattern, message, FNM_CASEFOLD) != 0)
			continue;
		*demanded = one->capability != 0 ? one->capability :
		    most_tokens(message);
		return one->reason;
	}
	return TICKET_DECLINED_NONE;
}

int64_t
decline_retry_after_ms(const char *lines, size_t length)
{
	static const char name[] = "retry-after:";
	const char *end;
	long seconds;

	while (length > 0 && (end = memchr(lines, '\n', length)) != NULL) {
		if (strncasecmp(lines, name, sizeof(name) - 1) == 0) {
			lines += sizeof(name) - 1;
			lines += strspn(lines, " \t");
			seconds = *lines >= '0' && *lines <= '9' ?
			    strtol(lines, NULL, 10) : 0;
			return seconds < INT32_MAX ? seconds * 1000 : 0;
		}
		length -= (size_t)(end + 1 - lines);
		lines = end + 1;
	}
	return 0;
}
