/* Publishes the table of fingerprints; see collect/identity.h. */
#ifndef DROVER_CORE_FINGERPRINTS_H
#define DROVER_CORE_FINGERPRINTS_H

#include "core/module.h"

struct fingerprints {
	const struct core_services *core;
};

extern const struct core_module fingerprints_module;

#endif
