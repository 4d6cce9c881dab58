/*
 * The recogniser of secrets, for text that another program has written.  It
 * removes the values that are known to be secret, and then whatever looks like
 * a secret; see drover-diagnosis(7).  No function does I/O or keeps state.
 */
#ifndef DROVER_LIB_SECRET_H
#define DROVER_LIB_SECRET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/buf.h"

#define SECRET_MARK		"[...]"
/* A shorter value is matched only as a whole word, or not at all. */
#define SECRET_BYTES_MIN	6
/* Text may be truncated, so pieces of this length are matched too. */
#define SECRET_PIECE_BYTES	12
#define SECRET_SET_BYTES	65536
#define SECRET_DIGESTS_MAX	64

/* Identifies a value that is no longer available. */
struct secret_digest {
	uint64_t	length, hash;
};

/* The known secrets.  A set of all zeros is empty. */
struct secret_set {
	struct buf		values;		/* each ends with a NUL */
	/* The paths, likewise, that options such as --api-key-file name. */
	struct buf		files;
	struct secret_digest	digests[SECRET_DIGESTS_MAX];
	size_t			digest_count;
	/* Some of the sources could not be read. */
	bool			is_incomplete;
	/* If set, returns true for a name that only resembles a secret. */
	bool			(*is_public)(const char *word, size_t length);
};

/* secret.c */

/*
 * Replace each secret in a buffer of "size" bytes with "mark", truncating the
 * text if necessary.  "known" may be NULL.
 */
void	secret_remove(char *text, size_t size, const struct secret_set *known,
	    const char *mark);
/*
 * Like secret_remove(), for a caller that goes on to look for quotations.  If a
 * secret includes the start of one, the rest of the text is removed with it.
 */
void	secret_remove_with_quotation(char *text, size_t size,
	    const struct secret_set *known);
/* Remove only the known secrets, from a sentence that drover has written. */
void	secret_remove_known(char *text, size_t size,
	    const struct secret_set *known);
/* Like secret_remove(), where the only known secret is the given key. */
void	secret_remove_key(char *text, size_t size, const char *key);
/* Overwrite one secret with asterisks, in text whose length must not change. */
void	secret_mask(char *text, size_t length, const char *secret);

/* secret_name.c */

/* Return true if a variable, option or field of this name holds a secret. */
bool	secret_is_name(const char *name, size_t length);
/* Return true if such an option takes several values, as in vLLM. */
bool	secret_takes_list(const char *name, size_t length);
/* Return true if a variable is known not to hold a secret. */
bool	secret_is_public_variable(const char *name, size_t length);
/* Return true for a value such as "None", which stands for no secret. */
bool	secret_is_placeholder(const char *value, size_t length);
/* Return true if a word has the prefix that an issuer gives its keys. */
bool	secret_has_prefix(const char *word, size_t length);
/* Return true if a word seems to have been generated at random. */
bool	secret_is_random(const char *word, size_t length);
/* Return true if the URL that has this text after "://" has a public path. */
bool	secret_has_public_path(const char *authority);
/* Return the "@" that ends the credentials in such a text, or NULL. */
const char *secret_find_user_end(const char *authority, size_t length);

/* secret_set.c.  Values beyond SECRET_SET_BYTES are not added. */

void	secret_set_add_value(struct secret_set *set, const char *value,
	    size_t length);
/* Note a file that has secrets.  It is for the caller to read it. */
void	secret_set_add_file(struct secret_set *set, const char *path);
/* Add a value, and each of its parts if it is a list. */
void	secret_set_add(struct secret_set *set, const char *value,
	    size_t length);
/* Add the secrets in "NAME=VALUE", whose value may also be a command line. */
void	secret_set_add_variable(struct secret_set *set, const char *assignment);
/* Add the secrets among the words of a command. */
void	secret_set_add_arguments(struct secret_set *set,
	    const char *const *words, size_t count);
/* Likewise for a command or a list of variables that is quoted as in sh(1). */
void	secret_set_add_command(struct secret_set *set, const char *command);
/* Make a digest the newest one.  If the set is full, the oldest is dropped. */
void	secret_set_add_digest(struct secret_set *set,
	    struct secret_digest digest);
struct secret_digest secret_digest_of(const char *value, size_t length);
/* Erase and free the values, and leave the set empty. */
void	secret_set_free(struct secret_set *set);

#endif
