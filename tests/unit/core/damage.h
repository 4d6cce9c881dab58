/* Helpers that corrupt the files of a stopped test node. */
#ifndef DROVER_TESTS_CORE_DAMAGE_H
#define DROVER_TESTS_CORE_DAMAGE_H

#include "tests/unit/core/node.h"

#define DAMAGE_TEXT	4096

/* Start the node, add notes named "note 1", "note 2" and so on, and stop it. */
void	damage_fill(struct node *node, int notes);
/* Assert that exactly these notes exist, in order, and the audit is valid. */
void	damage_expect_notes(struct node *node, int notes);
/*
 * Return the number of audit records with this verb, and store their texts in
 * text, newest first.
 */
int	damage_audit(struct node *node, const char *verb,
	    char text[DAMAGE_TEXT]);

void	damage_scribble_state(const struct node *node);
void	damage_remove_state(const struct node *node);
/* Overwrite every copy of the log's metadata. */
void	damage_scribble_log(const struct node *node);
/* Truncate the last log segment to half its size. */
void	damage_cut_log(const struct node *node);
/* Flip one bit of an entry in the last log segment. */
void	damage_flip_in_log(const struct node *node);
void	damage_remove_log(const struct node *node);
void	damage_scribble_snapshots(const struct node *node);

#endif
