/*
 * Test fixture: a scheduler with backends "a", "b", ... on the node "here".
 * Each backend has two slots and the model "tiny".
 */
#ifndef DROVER_TESTS_SCHEDULE_BED_H
#define DROVER_TESTS_SCHEDULE_BED_H

#include "schedule/schedule.h"

#define BED_BACKENDS	8
#define BED_MODELS	24

struct bed {
	struct schedule		*schedule;
	struct schedule_options	 options;
	struct schedule_rule	 rule;		/* applies to every model */
	struct schedule_backend	 backends[BED_BACKENDS];
	struct schedule_model	 models[BED_MODELS];
	size_t			 backend_count, model_count;
	int64_t			 now_ms;
};

/*
 * Set up the given number of local backends, each with the model loaded.
 * Aborts the process on failure.
 */
void	bed_make(struct bed *bed, size_t backends);
void	bed_free(struct bed *bed);
/* Pass the fixture's current options, backends and models to the scheduler. */
void	bed_take(struct bed *bed);

/* Return a new ticket for "tiny" that has not been submitted. */
struct ticket bed_ticket(void);
enum ticket_state bed_ask(struct bed *bed, struct ticket *ticket);
enum ticket_state bed_end(struct bed *bed, struct ticket *ticket,
	    enum ticket_outcome outcome, bool again);
/* Return whether ticket_check() gives that action. */
bool	bed_moves(struct bed *bed, const struct ticket *ticket);
bool	bed_refuses(struct bed *bed, const struct ticket *ticket);
bool	bed_interrupts(struct bed *bed, const struct ticket *ticket);
/* Query the scheduler for a request without any needs. */
size_t	bed_takers(struct bed *bed, const char *model, unsigned int kinds);
unsigned int bed_usable_kinds(struct bed *bed);

#endif
