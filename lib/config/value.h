/*
 * Converts parameter values between text and C types.  All numeric types are
 * handled as uint64_t: milliseconds, bytes, counts, or shares in millionths.
 */
#ifndef DROVER_CONFIG_VALUE_H
#define DROVER_CONFIG_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/schema.h"

#define VALUE_MESSAGE_BYTES	320
#define VALUE_REDACTED		"***"	/* shown in place of a secret */

/*
 * Parse "length" bytes of "text" into "field".  A text field must hold NULL or
 * a malloc()ed string.  Returns 0, -ENOMEM, or -EINVAL with a message such as
 * `"5" has no unit`.
 */
int	value_read(const struct config_parameter *parameter, const char *text,
	    size_t length, void *field, char message[VALUE_MESSAGE_BYTES]);

/* Describe the valid values, such as "a duration from 100ms to 1m". */
void	value_allowed(const struct config_parameter *parameter, char *text,
	    size_t size);

/* Format a value in canonical form, without YAML quoting. */
void	value_write(const struct config_parameter *parameter,
	    const void *field, char *text, size_t size);

/* Free the string in a text field.  Other types are ignored. */
void	value_free(const struct config_parameter *parameter, void *field);
bool	value_equal(const struct config_parameter *parameter, const void *left,
	    const void *right);
void	value_swap(const struct config_parameter *parameter, void *left,
	    void *right);
bool	value_is_text(enum config_type type);

/* Return a numeric value as an integer, for checking rules. */
uint64_t value_number(const struct config_parameter *parameter,
	    const void *field);
void	value_number_write(enum config_type type, uint64_t number, char *text,
	    size_t size);
/* Parse a number.  Returns NULL, or a reason such as "has no unit". */
const char *value_number_read(enum config_type type, const char *text,
	    size_t length, uint64_t *number);
/* Return a URL with its credentials, or "" if the value has none. */
const char *value_secret(const struct config_parameter *parameter,
	    const void *field);

#endif
