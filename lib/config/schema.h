/*
 * Run-time description of the parameters, for the generic code that loads,
 * prints, compares and validates them.
 */
#ifndef DROVER_CONFIG_SCHEMA_H
#define DROVER_CONFIG_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/fields.h"

enum config_type {
	CONFIG_DURATION_MS,
	CONFIG_BYTES,
	CONFIG_COUNT,
	CONFIG_SHARE,
	CONFIG_FLAG,
	CONFIG_WORD,
	CONFIG_TEXT,
	CONFIG_SECRET,
	CONFIG_COMMAND = CONFIG_SECRET,	/* its arguments may be secret */
	CONFIG_NAME,
	CONFIG_PATH,
	CONFIG_URL,
	CONFIG_ENDPOINT
};

/* A parameter of a section, or the member of a list. */
struct config_parameter {
	const char		*section;	/* section path or list name */
	const char		*name;
	enum config_type	 type;
	bool			 live;		/* applied on reload */
	bool			 shared;	/* can be set cluster-wide */
	/* Offset of the value within its struct. */
	size_t			 offset;
	/* Default value, or NULL if a value is required. */
	const char		*value;
	const char		*minimum;
	const char		*maximum;
	const char		*help;
};

struct config_section {
	const char	*path;
	const char	*help;
};

struct config_list {
	const char	*name;
	const char	*help;
	/* Offset of the item pointer in struct config. */
	size_t		 items_offset;
	size_t		 count_offset;
	size_t		 item_bytes;
	size_t		 maximum;	/* maximum number of items */
	size_t		 first;		/* index into config_members[] */
	size_t		 members;
};

struct config_rule {
	const char	*left;		/* path of a parameter */
	const char	*right;
	const char	*why;
	uint64_t	 factor;
	/* True for a lower bound, false for an upper bound. */
	bool		 at_least;
};

/* The number of entries in each array. */
enum {
	CONFIG_PARAMETERS = 0
#define PARAMETER(section, name, type, value, minimum, maximum, change,	\
    help)								\
	+1
#include <drover/tables/config.def>
	,
	CONFIG_MEMBERS = 0
#define LIST_PARAMETER(list, name, type, value, minimum, maximum,	\
    change, help)							\
	+1
#include <drover/tables/config.def>
	,
	CONFIG_SECTIONS = 0
#define SECTION(path, name, help) +1
#include <drover/tables/config.def>
	,
	CONFIG_LISTS = 0
#define LIST(list, item, count, maximum, help) +1
#include <drover/tables/config.def>
	,
	CONFIG_RULES = 0
#define RULE(left, relation, factor, right, why) +1
#include <drover/tables/config.def>
};

/* These arrays are in table order. */
extern const struct config_parameter config_parameters[CONFIG_PARAMETERS];
extern const struct config_parameter config_members[CONFIG_MEMBERS];
extern const struct config_section config_sections[CONFIG_SECTIONS];
extern const struct config_list config_lists[CONFIG_LISTS];
extern const struct config_rule config_rules[CONFIG_RULES];

/* Return the index of the parameter "section.name", or -1. */
int	config_parameter_find(const char *path);

/* Return a pointer to the value of a parameter. */
void	*config_field(struct config *config,
	    const struct config_parameter *parameter);
const void *config_field_of(const struct config *config,
	    const struct config_parameter *parameter);

/* Return the items of a list, and store their number in *count. */
char	*config_list_items(const struct config *config,
	    const struct config_list *list, size_t *count);
void	config_list_set(struct config *config, const struct config_list *list,
	    void *items, size_t count);
/* Return the index of the section at path, or -1. */
int	config_section_find(const char *path);

#endif
