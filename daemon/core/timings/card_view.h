/* Describes local replicas from their metadata, their server and their card. */
#ifndef DROVER_CORE_TIMINGS_CARD_VIEW_H
#define DROVER_CORE_TIMINGS_CARD_VIEW_H

#include "core/module.h"
#include "core/timings/cards.h"

struct card_subject {
	const struct core_services	*core;
	const struct backend_entry	*entry;
	const struct backend_status	*status;
	const struct backend_model	*model;
};

void	card_read_setup(struct card_setup *setup,
	    const struct card_subject *subject);
/*
 * Return the context size of a request that sets none, or NaN.  Unless "source"
 * is NULL, it receives a constant that says where the size comes from.
 */
double	card_get_default_context(const struct card_subject *subject,
	    const char **source);
/* Set memory_needed and speed_typical for a model of a local backend. */
void	card_fill_row(struct drover_model_row *row,
	    const struct core_services *core,
	    const struct backend_model *model);
/* Add the member "fit" for a model that "NODE/BACKEND" has not loaded. */
void	card_add_fit(const struct core_services *core, const char *backend,
	    const char *model, json_t *body);
/* Return a new array with the model's card for each local backend. */
json_t	*card_list(const struct core_services *core, const char *model);

#endif
