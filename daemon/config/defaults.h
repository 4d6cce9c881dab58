/* Converts the defaults in config.def to values. */
#ifndef DROVER_CONFIG_DEFAULTS_H
#define DROVER_CONFIG_DEFAULTS_H

#include "config/schema.h"

/* Initialize config with the defaults.  Returns 0 or -ENOMEM. */
int	defaults_of_config(struct config *config);
/* Initialize a list item with the defaults.  Required members start empty. */
int	defaults_of_item(const struct config_list *list, void *item);

void	defaults_free_item(const struct config_list *list, void *item);

/* Return true if the field holds its default value. */
bool	defaults_equal(const struct config_parameter *parameter,
	    const void *field);

#endif
