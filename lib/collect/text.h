/*
 * Defensive parsing of kernel text files.  A struct collect_text is a range of
 * bytes without a terminating NUL.  Each function consumes from its start and
 * never reads past its end.
 *
 * A number must be followed by white space, because one at the very end may be
 * truncated.  Truncated, invalid and oversized numbers are returned as NaN.
 */
#ifndef DROVER_COLLECT_TEXT_H
#define DROVER_COLLECT_TEXT_H

#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct collect_text {
	const char	*at;
	const char	*end;
};

static inline bool
text_is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n';
}

static inline bool
text_is_digit(char c)
{
	return (unsigned char)(c - '0') < 10;
}

static inline size_t
text_length(struct collect_text text)
{
	return (size_t)(text.end - text.at);
}

/* Consume the next line, including its newline.  Returns false at the end. */
static inline bool
text_line(struct collect_text *text, struct collect_text *line)
{
	const char *newline;

	if (text->at >= text->end)
		return false;
	newline = memchr(text->at, '\n', text_length(*text));
	line->at = text->at;
	line->end = newline != NULL ? newline + 1 : text->end;
	text->at = line->end;
	return true;
}

static inline void
text_skip_space(struct collect_text *text)
{
	while (text->at < text->end && text_is_space(*text->at))
		text->at++;
}

/* Consume the next word.  Returns an empty text at the end. */
static inline struct collect_text
text_word(struct collect_text *text)
{
	struct collect_text word;

	text_skip_space(text);
	word.at = text->at;
	while (text->at < text->end && !text_is_space(*text->at))
		text->at++;
	word.end = text->at;
	return word;
}

static inline void
text_skip_words(struct collect_text *text, int count)
{
	while (count-- > 0)
		(void)text_word(text);
}

static inline bool
text_is(struct collect_text text, const char *word, size_t length)
{
	return text_length(text) == length &&
	    memcmp(text.at, word, length) == 0;
}
#define TEXT_IS(text, literal)	text_is(text, "" literal, sizeof(literal) - 1)

static inline bool
text_starts(struct collect_text text, const char *word, size_t length)
{
	return text_length(text) >= length &&
	    memcmp(text.at, word, length) == 0;
}
#define TEXT_STARTS(text, literal)					\
	text_starts(text, "" literal, sizeof(literal) - 1)

/* Consume an unsigned integer.  Any other word is consumed and yields NaN. */
static inline double
text_number(struct collect_text *text)
{
	const char *first;
	uint64_t value = 0;

	text_skip_space(text);
	first = text->at;
	/* Nineteen digits always fit 64 bits. */
	while (text->at < text->end && text_is_digit(*text->at) &&
	    text->at - first < 19)
		value = value * 10 + (uint64_t)(*text->at++ - '0');
	if (text->at == first || text->at == text->end ||
	    !text_is_space(*text->at)) {
		(void)text_word(text);
		return NAN;
	}
	return (double)value;
}

/* Consume an integer that may be negative. */
static inline double
text_signed(struct collect_text *text)
{
	text_skip_space(text);
	if (text->at < text->end && *text->at == '-') {
		text->at++;
		return text->at < text->end && text_is_digit(*text->at) ?
		    -text_number(text) : NAN;
	}
	return text_number(text);
}

/* Consume a number such as 12.34. */
static inline double
text_decimal(struct collect_text *text)
{
	double value = 0, unit = 1;
	int digits = 0;
	bool point = false;

	text_skip_space(text);
	for (; text->at < text->end; text->at++) {
		if (*text->at == '.' && digits > 0 && !point) {
			point = true;
			continue;
		}
		if (!text_is_digit(*text->at) || digits == 19)
			break;
		value = value * 10 + (*text->at - '0');
		unit *= point ? 10 : 1;
		digits++;
	}
	if (digits == 0 || text->at == text->end || !text_is_space(*text->at)) {
		(void)text_word(text);
		return NAN;
	}
	return value / unit;
}

/* Return the growth of a counter, or NaN if it decreased or is unknown. */
static inline double
counter_growth(double before, double now)
{
	return now >= before ? now - before : NAN;
}

#endif
