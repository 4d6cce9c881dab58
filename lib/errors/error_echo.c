#include "errors/error_echo.h"

#include <string.h>

#include "lib/str.h"

static bool
is_in_body(const struct error_pattern *pattern, const char *message,
    const char *body, size_t length)
{
	const char *at;
	char phrase[80];

	if (pattern->form == ERROR_FORM_PHRASE) {
		str_clip(phrase, sizeof(phrase), pattern->text);
	} else {
		/* An anchor or a status already shows who wrote the text. */
		if (pattern->text[0] != '*' || pattern->most_status != 0)
			return false;
		str_clip(phrase, sizeof(phrase), pattern->text + 1);
		phrase[strcspn(phrase, "*?[")] = '\0';
	}
	at = strcasestr(message, phrase);
	return at != NULL && memmem(body, length, at, strlen(phrase)) != NULL;
}

bool
error_echo_detect(const struct known_error *error, const char *message,
    int status, const char *body, size_t length)
{
	const struct error_pattern *pattern = error->patterns;

	if (length == 0)
		return false;
	for (; pattern->text != NULL; pattern++)
		if (known_error_test_pattern(pattern, message, status) &&
		    !is_in_body(pattern, message, body, length))
			return false;
	return true;
}
