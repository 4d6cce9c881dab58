/*
 * Reply codes and roles, generated from replies.def and roles.def in
 * include/drover/tables.  The functions read only constants and are
 * thread-safe.
 */
#ifndef DROVER_RULES_REPLY_H
#define DROVER_RULES_REPLY_H

#include <stdbool.h>
#include <stddef.h>

enum reply {
#define REPLY(number, NAME, http, text)	REPLY_##NAME = (number),
#include <drover/tables/replies.def>
#undef REPLY
};

enum role {
#define ROLE(NAME, number, name, help)	ROLE_##NAME = (number),
#include <drover/tables/roles.def>
#undef ROLE
	ROLES
};

struct reply_row {
	int		 number;
	int		 http;
	const char	*name;		/* "LAST_COPY" */
	const char	*text;		/* one line, without a final period */
};

/* Return the reply with the given code, or NULL. */
const struct reply_row *reply_find(int number);
/* Return row i in order of reply code, or NULL past the last row. */
const struct reply_row *reply_at(size_t i);
/* Return whether the code is 1xxx, which means success or nothing to do. */
bool	reply_is_done(int number);

/* Return the role's name, or "none" if it is invalid. */
const char *role_name(int role);
/* Parse the name of a role that an account can have.  Returns it or -EINVAL. */
int	role_of_account(const char *name);

#endif
