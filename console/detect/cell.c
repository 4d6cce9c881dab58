#include "layout.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS		"0123456789"
#define MINUS		"\xe2\x88\x92"
#define NARROW_SPACE	"\xe2\x80\xaf"
#define NUMBER_BYTES	64
/* Values after the year 2200 are not treated as timestamps. */
#define EPOCH_MAX	7.26e9

char
cell_mark(const char *text)
{
	const char *digits = text +
	    (str_has_prefix(text, MINUS) ? strlen(MINUS) : strspn(text, "+-"));
	const char *first = strpbrk(digits, ".,"), *last = first, *next;

	if (first == NULL)
		return 0;
	while ((next = strpbrk(last + 1, ".,")) != NULL)
		last = next;
	if (last != first && *last == *first)
		return *last == '.' ? ',' : '.';
	if (last == first && *digits != '0' && last > digits &&
	    last - digits <= 3 && strspn(last + 1, DIGITS) == 3 &&
	    tolower((unsigned char)last[4]) != 'e')
		return 0;
	return *last;
}

/* Return the length in bytes of a thousands separator here, or 0 if none. */
static size_t
separator_length(const char *at, char mark)
{
	size_t bytes = strncmp(at, NARROW_SPACE, 3) == 0 ? 3 :
	    *at != mark && strchr(".,' ", *at) != NULL;

	return bytes > 0 && strspn(at + bytes, DIGITS) == 3 ? bytes : 0;
}

/* Return the size of a unit in seconds, bytes and so on, or 0 if unknown. */
static double
unit_size(const char *unit)
{
	static const char bases[] = "% B b bit W Wh J V A Hz s C \xc2\xb0" "C "
	    "\xc2\xb0" "F rpm RPM c p io ops req rd wr msg tok";
	static const struct {
		const char	*names;
		double		 size;
	} words[] = {
		{ "min mins", 60 }, { "h hour hours", 3600 },
		{ "d day days", 86400 }, { "week weeks", 7 * 86400 },
		{ "Mil", 1e6 }, { "Bil", 1e9 }, { "Tri", 1e12 },
	}, prefixes[] = {
		{ "n", 1e-9 }, { "u \xc2\xb5 \xce\xbc", 1e-6 }, { "m", 1e-3 },
		{ "k K", 1e3 }, { "M", 1e6 }, { "G", 1e9 }, { "T", 1e12 },
		{ "P", 1e15 }, { "Ki", 0x1p10 }, { "Mi", 0x1p20 },
		{ "Gi", 0x1p30 }, { "Ti", 0x1p40 }, { "Pi", 0x1p50 },
	};
	size_t length = strlen(unit) - (str_has_suffix(unit, "/s") ? 2 : 0);

	if (length == 0 || str_lists_word(bases, unit, length))
		return 1;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (str_lists_word(words[i].names, unit, length))
			return words[i].size;
	for (size_t n = 1; n <= MIN(length, 2); n++)
		for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++) {
			size_t skip = n + (unit[n] == ' ');

			/* "m" alone may mean minutes, metres or thousandths. */
			if (str_lists_word(prefixes[i].names, unit, n) &&
			    (skip >= length ? prefixes[i].size > 1 :
			    str_lists_word(bases, unit + skip, length - skip)))
				return prefixes[i].size;
		}
	return 0;
}

double
cell_number(const char *text, char mark, double *value)
{
	char plain[NUMBER_BYTES], *end, shown = cell_mark(text);
	size_t length = 0, skip;

	if (shown != 0)
		mark = shown;
	if (strncmp(text, MINUS, 3) == 0) {
		plain[length++] = '-';
		text += 3;
	}
	for (; *text != '\0' && length < sizeof(plain) - 1; text++) {
		if (*text >= '0' && *text <= '9')
			plain[length++] = *text;
		else if (length > 0 &&
		    (skip = separator_length(text, mark)) > 0)
			text += skip - 1;
		else if (*text == mark)
			plain[length++] = '.';
		else if (strchr("+-eE", *text) != NULL)
			plain[length++] = *text;
		else
			break;
	}
	plain[length] = '\0';
	*value = strtod(plain, &end);
	return end != plain && *end == '\0' && isfinite(*value) ?
	    unit_size(text + (*text == ' ')) : 0;
}

bool
cell_is_address(const char *text)
{
	struct in_addr address;

	return inet_pton(AF_INET, text, &address) == 1;
}

bool
cell_unknown(const char *text)
{
	static const char *const words[] = { "", "-", "nan", "-nan", "na",
	    "n/a", "#n/a", "null", "none", "u", "undefined", "inf", "+inf",
	    "-inf", "[n/a]", "[not supported]" };

	return WORDS_HAVE_NOCASE(words, text);
}

bool
cell_epoch(const char *text, int64_t *time_ms)
{
	double seconds;

	if (cell_number(text, '.', &seconds) == 0 || seconds < 0 ||
	    isalpha((unsigned char)text[strlen(text) - 1]))
		return false;
	for (int unit = 0; unit < 3 && seconds >= 1e11; unit++)
		seconds /= 1000;
	if (seconds > EPOCH_MAX)
		return false;
	*time_ms = llround(seconds * 1000);
	return true;
}

/* Parse with the first matching format. Returns the remaining text, or NULL. */
static const char *
parse_any_format(const char *text, const char *const *formats, struct tm *tm)
{
	for (; *formats != NULL; formats++) {
		struct tm tried = *tm;
		const char *rest = strptime(text, *formats, &tried);

		/*
		 * Reject false matches: %Y accepts a two-digit year, and %y
		 * accepts half of a four-digit one.
		 */
		if (rest != NULL && tried.tm_year >= 70 &&
		    !isdigit((unsigned char)*rest)) {
			*tm = tried;
			return rest;
		}
	}
	return NULL;
}

static int
parse_day(const char **text, enum date_order order, struct tm *tm)
{
	static const char *const plain[] = { "%Y-%m-%d", "%Y/%m/%d",
	    "%Y.%m.%d", "%d.%m.%Y", "%d.%m.%y", "%d-%b-%Y", "%d-%b-%y",
	    "%d %b %Y", "%b %d, %Y", "%b %d %Y", "%a, %d %b %Y", NULL };
	static const char *const days[] = { "%d/%m/%Y", "%d/%m/%y",
	    "%d-%m-%Y", NULL };
	static const char *const months[] = { "%m/%d/%Y", "%m/%d/%y",
	    "%m-%d-%Y", NULL };
	const char *rest = parse_any_format(*text, plain, tm), *other = NULL;

	if (rest == NULL) {
		if (order != DATES_MONTH_FIRST)
			rest = parse_any_format(*text, days, tm);
		if (order != DATES_DAY_FIRST)
			other = parse_any_format(*text, months, tm);
	}
	*text = rest != NULL ? rest : other;
	if (*text == NULL)
		return -EINVAL;
	return order == DATES_UNKNOWN && rest != NULL && other != NULL ?
	    -EDOM : 0;
}

/* Parse the time of day and zone into seconds since midnight UTC. */
static bool
parse_time_of_day(const char *text, double *seconds)
{
	static const char *const clocks[] = { "%H:%M:%S", "%H:%M", NULL };
	struct tm tm = { .tm_year = 70 };
	double unit = 0.1;

	*seconds = 0;
	if (*text == '\0')
		return true;
	if ((text = parse_any_format(text + strspn(text, "T ,"), clocks,
	    &tm)) == NULL)
		return false;
	if (*text == '.' || *text == ',')
		while (isdigit((unsigned char)*++text)) {
			*seconds += unit * (*text - '0');
			unit /= 10;
		}
	text += strncmp(text, NARROW_SPACE, 3) == 0 ? 3 : strspn(text, " ");
	if (strncasecmp(text, "am", 2) == 0 ||
	    strncasecmp(text, "pm", 2) == 0) {
		tm.tm_hour = tm.tm_hour % 12 +
		    (tolower((unsigned char)*text) == 'p' ? 12 : 0);
		text += 2 + strspn(text + 2, " ");
	}
	if (str_has_prefix(text, "UTC") || str_has_prefix(text, "GMT"))
		text += 3;
	if (*text != '\0' && ((text = strptime(text, "%z", &tm)) == NULL ||
	    *text != '\0'))
		return false;
	*seconds += (double)(tm.tm_hour * 3600 + tm.tm_min * 60 + tm.tm_sec -
	    tm.tm_gmtoff);
	return true;
}

int
cell_date(const char *text, enum date_order order, int64_t *time_ms)
{
	struct tm tm = { 0 };
	int error = parse_day(&text, order, &tm), day = tm.tm_mday;
	double seconds;

	if (error == -EINVAL || !parse_time_of_day(text, &seconds))
		return -EINVAL;
	*time_ms = (int64_t)timegm(&tm) * 1000 + llround(seconds * 1000);
	/* Reject dates such as 30 February, which timegm() normalizes. */
	return tm.tm_mday == day && *time_ms >= 0 ? error : -EINVAL;
}
