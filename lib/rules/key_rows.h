/*
 * Fit the texts of an API key into the fixed columns of the segment.
 *
 * The key's own row holds the first whole names of its list of models, and the
 * table key_models holds the rest.  A router that lacks that table therefore
 * allows fewer models, and never more.  The functions are thread-safe.
 */
#ifndef DROVER_RULES_KEY_ROWS_H
#define DROVER_RULES_KEY_ROWS_H

#include <stdbool.h>
#include <stddef.h>

#define KEY_NAME_BYTES		64	/* these sizes include the NUL */
#define KEY_LIST_BYTES		8192
#define KEY_HEAD_BYTES		128
#define KEY_PART_BYTES		944
#define KEY_PARTS_MAX		8192	/* for all keys together */
#define KEY_PATTERN_MAX		255	/* length of one name in a list */
#define KEY_SEPARATORS		" ,;"

/*
 * Copy as many whole names as fit, and return the rest of the list, which is ""
 * at its end.  "size" must exceed KEY_PATTERN_MAX to guarantee progress.
 */
const char *key_list_take(const char *list, char *to, size_t size);
/* Likewise for the key's own row.  A restricted key never gets "". */
const char *key_list_take_head(const char *list, char head[KEY_HEAD_BYTES]);
/* Return the number of rows that a list needs in the table key_models. */
size_t	key_list_count_parts(const char *list);
/* Return the number of names in a list, and store the greatest length. */
size_t	key_list_count_names(const char *list, size_t *longest);

/*
 * Store the name under which a token's subject is logged and counted.  That is
 * the subject itself if it fits, and otherwise its start and a hash, which form
 * a valid key name.  Returns 0 or -ENOMEM.
 */
int	key_name_of_subject(char name[KEY_NAME_BYTES], const char *subject);
/*
 * Store the name of the key that limits a subject, given the subject or the
 * name under which it is counted.  If that name is not a valid key name, the
 * result is "jwt:START.HASH".  Returns 0 or -ENOMEM.
 */
int	key_name_for_limits(char name[KEY_NAME_BYTES], const char *subject);
/*
 * Check whether a name has the form that those functions give to another
 * subject.  A subject with such a name would share that subject's key.
 */
bool	key_name_is_derived(const char *name);

#endif
