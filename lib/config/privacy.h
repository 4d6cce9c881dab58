/* Keeps the settings that must stay on their node from other readers. */
#ifndef DROVER_CONFIG_PRIVACY_H
#define DROVER_CONFIG_PRIVACY_H

#include <stdbool.h>
#include <stdio.h>

#include "config/config.h"
#include "config/schema.h"

/* Return true for a secret, and for the addresses and files of a receiver. */
bool	config_is_private(const struct config_parameter *parameter);
/* Like config_print_redacted(), but every private value becomes "***". */
int	config_print_public(const struct config *config, FILE *stream);

#endif
