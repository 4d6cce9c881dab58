/*
 * Print lists of shared state, such as holds, notes, settings, accounts and
 * audit records.
 */
#ifndef DROVER_ANSWER_LIST_H
#define DROVER_ANSWER_LIST_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

/*
 * Return true if the response may be stale for lack of contact with a leader.
 */
bool	list_is_behind(const json_t *answer);

void	list_holds(FILE *stream, const json_t *answer);
void	list_notes(FILE *stream, const json_t *answer);
void	list_settings(FILE *stream, const json_t *answer);
void	list_bars(FILE *stream, const json_t *answer);
void	list_placements(FILE *stream, const json_t *answer);
void	list_accounts(FILE *stream, const json_t *answer);
void	list_aliases(FILE *stream, const json_t *answer);
void	list_hosts(FILE *stream, const json_t *answer);
void	list_keys(FILE *stream, const json_t *answer);
void	list_faults(FILE *stream, const json_t *answer);
void	list_predictions(FILE *stream, const json_t *answer);
void	list_accuracy(FILE *stream, const json_t *answer);
void	list_plans(FILE *stream, const json_t *answer);
void	list_arms(FILE *stream, const json_t *answer);
void	list_cluster(FILE *stream, const json_t *answer);
void	list_invitations(FILE *stream, const json_t *answer);
/*
 * Print the tables of a preview. The caller adds the display texts "flight" and
 * "ready" to the rows.
 */
void	list_targets(FILE *stream, const json_t *rows);
void	list_moved(FILE *stream, const json_t *rows);
/* Print one audit record: the actor, action, object, outcome and reason. */
void	list_act(FILE *stream, const json_t *row);

#endif
