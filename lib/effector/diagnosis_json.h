/* The encoding of a diagnosis, for the effector's response and for reports. */
#ifndef DROVER_EFFECTOR_DIAGNOSIS_JSON_H
#define DROVER_EFFECTOR_DIAGNOSIS_JSON_H

#include <jansson.h>

#include "detect/health/diagnosis.h"

/* Return a new object, or NULL if there is no diagnosis. */
json_t	*diagnosis_to_json(const struct diagnosis *diagnosis);
/* Decode an object, which may be NULL, and sanitize its texts. */
void	diagnosis_from_json(struct diagnosis *diagnosis, const json_t *object);

#endif
