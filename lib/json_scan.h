/*
 * Iterates over the members of a JSON object or the elements of an array
 * without allocating, since request bodies can hold many MiB of images.
 *
 * Valid JSON is read as any parser would read it.  The scanner does not fully
 * validate its input; the backend rejects an invalid body with its own error.
 */
#ifndef DROVER_LIB_JSON_SCAN_H
#define DROVER_LIB_JSON_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* The source text of a value.  at is NULL if the value is absent. */
struct json_part {
	const char	*at;
	size_t		 length;
};

/* An edit that replaces "old" with "text", or inserts if "old" is empty. */
struct json_patch {
	struct json_part	 old;
	const char		*text;		/* NULL for no change */
};

struct json_scan {
	const char	*at;
	const char	*end;
	char		 close;		/* "}" or "]" */
	bool		 started;
	/* Size of the strings scanned in UTF-8, with a fixed size per image. */
	uint64_t	 text_bytes;
};

/* Start a scan.  Returns -EBADMSG unless "json" starts with bracket "open". */
int	json_scan_begin(struct json_scan *scan, struct json_part json,
	    char open);
/*
 * Get the next member or element.  Returns 1, 0 at the end, or -EBADMSG.  key
 * includes its quotes, and is NULL in an array.
 */
int	json_scan_next(struct json_scan *scan, struct json_part *key,
	    struct json_part *value);
/* After the last member, check that only white space remains in the input. */
bool	json_scan_alone(const struct json_scan *scan);

/*
 * Decode a string and terminate it.  Returns its length, -ENAMETOOLONG, or
 * -EBADMSG if it is not a valid string or contains NUL.
 */
ssize_t	json_part_text(struct json_part part, char *to, size_t size);
/* Return the length of JSON text, counting each \u escape as UTF-8. */
size_t	json_text_bytes(struct json_part text);
/* Check whether a value is null or absent. */
bool	json_part_none(struct json_part part);
/* Check for an empty object (if "open" is '{') or array (if it is '['). */
bool	json_part_empty(struct json_part part, char open);
/* Return the insertion point before the first member of an object. */
struct json_part json_part_inside(struct json_part object);

/*
 * Find the named members of an object, ignoring case as Ollama does.  Returns
 * -EBADMSG if json is not a single object, or -EEXIST if a name occurs twice,
 * since parsers disagree on which value counts.  text_bytes may be NULL.
 */
int	json_members(struct json_part json, const char *const *names,
	    struct json_part *values, size_t count, uint64_t *text_bytes);

#endif
