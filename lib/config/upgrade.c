/*
 * Finds the written values whose effect an upgrade would change.  Before
 * version 0.19.0, several parameters were ignored while they had their default.
 */
#include <ctype.h>
#include <string.h>

#include "config/loader.h"
#include "config/value.h"
#include "lib/util.h"

#define FIRST_VERSION	"0.19.0"
#define PREDICTION	"fault_tolerance.predictive_detection."
#define HEALING		"fault_tolerance.self_healing."
#define REDUNDANCY	"fault_tolerance.redundancy."

#define IGNORED		"was ignored, and would now take effect; remove it " \
			"until after the upgrade"
#define PROMOTED	"also promoted the learned models; remove it, and " \
			"set the flags in " PREDICTION "promote that you want"
#define IMPLIED(path, value)						\
	NULL, path, "implied " path ": " value "; add that to keep its effect"

static const struct former_meaning {
	const char	*path;
	const char	*value;		/* NULL: any but the default */
	const char	*other;		/* must have its default, unless NULL */
	const char	*change;
} meanings[] = {
	{ "detection.timeout", "10s", NULL, IGNORED },
	{ "detection.failure_threshold", "3", "detection.check_interval",
	    IGNORED },
	{ "detection.check_interval",
	    IMPLIED("detection.failure_threshold", "3") },
	{ "recovery.max_retries", "5", NULL, IGNORED },
	{ "recovery.initial_backoff", "1s", "recovery.maximum_backoff",
	    IGNORED },
	{ "recovery.maximum_backoff",
	    IMPLIED("recovery.initial_backoff", "1s") },
	{ "fault_tolerance.enabled",
	    IMPLIED("fault_tolerance.circuit_breaker_enabled", "false") },
	{ "fault_tolerance.replication_factor", "2",
	    REDUNDANCY "default_factor", IGNORED },
	{ PREDICTION "enabled", "true", NULL, PROMOTED },
	{ PREDICTION "enable_ml_detection", "true", NULL, PROMOTED },
	{ PREDICTION "enable_pattern_recognition", "true", NULL, PROMOTED },
	{ HEALING "healing_threshold", "0.7", NULL, IGNORED },
	{ HEALING "healing_interval", "1m", NULL, IGNORED },
	{ HEALING "monitoring_interval", "30s", NULL, IGNORED },
	{ HEALING "learning_interval", "5m", NULL, IGNORED },
	{ REDUNDANCY "default_factor", "2", NULL, IGNORED },
	{ REDUNDANCY "max_factor", "5", NULL, IGNORED },
	{ REDUNDANCY "update_interval", "5m", NULL, IGNORED },
};

bool
config_had_former_meanings(const char *version)
{
	return !isdigit((unsigned char)version[0]) ||
	    strverscmp(version, FIRST_VERSION) < 0;
}

/* A cluster-wide setting implied nothing for the other processes. */
static bool
depends_on_default(const struct config *config, const char *other,
    bool is_setting)
{
	return other == NULL || (!config_is_changed(config, other) &&
	    (!is_setting ||
	    config_parameters[config_parameter_find(other)].shared));
}

void
upgrade_check(const struct config *config, const struct origin *origin,
    struct diagnostics *diagnostics)
{
	for (size_t i = 0; i < ARRAY_SIZE(meanings); i++) {
		const struct former_meaning *former = &meanings[i];
		int index = config_parameter_find(former->path);
		const struct config_parameter *one = &config_parameters[index];
		const struct mark *mark = origin == NULL ? NULL :
		    &origin->parameters[index];
		char value[CONFIG_CHANGE_BYTES];

		if (mark != NULL ? mark->line == 0 :
		    config->set_by == NULL || config->set_by[index] == NULL)
			continue;
		value_write(one, config_field_of(config, one), value,
		    sizeof(value));
		if ((former->value != NULL ? strcmp(value, former->value) == 0 :
		    config_is_changed(config, former->path)) &&
		    depends_on_default(config, former->other, mark == NULL))
			complain(diagnostics, mark, "%s: %s %s", former->path,
			    value, former->change);
	}
}
