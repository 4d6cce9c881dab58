/*
 * A roster lists the Raft members and their addresses, as reported by one of
 * them:
 *
 *	{"index":31,"leader":"n1","members":[{"name":"n1","number":5,
 *	    "address":"192.0.2.1:7433","key":"6b86b2..."}]}
 *
 * A roster that an older release stored has no keys, and that of a node that
 * has just joined has no numbers.  NULL is treated as an empty roster.
 */
#include "cluster/link_frame.h"

#include <string.h>

#include "lib/json_get.h"

static const json_t *
members_of(const json_t *roster)
{
	return json_object_get(roster, "members");
}

json_t *
roster_read(const char *text)
{
	json_t *roster = json_loads(text, JSON_REJECT_DUPLICATES, NULL);

	if (roster_count(roster) > 0)
		return roster;
	json_decref(roster);
	return NULL;
}

size_t
roster_count(const json_t *roster)
{
	return json_array_size(members_of(roster));
}

int64_t
roster_index(const json_t *roster)
{
	return json_get_integer(roster, "index");
}

const char *
roster_leader(const json_t *roster)
{
	return json_get_text(roster, "leader");
}

static const json_t *
find_member(const json_t *roster, const char *name)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members_of(roster), i, member)
		if (strcmp(json_get_text(member, "name"), name) == 0)
			return member;
	return NULL;
}

const char *
roster_address(const json_t *roster, const char *name)
{
	const json_t *member = find_member(roster, name);

	return member == NULL ? NULL : json_get_text(member, "address");
}

static json_int_t
number_of(const json_t *member)
{
	return json_get_integer(member, "number");
}

bool
roster_has(const json_t *roster, const struct identity *identity, bool by_key)
{
	const json_t *member = find_member(roster, identity->node);
	json_int_t number = number_of(member);
	const char *key = json_get_text(member, "key");

	return member != NULL &&
	    (number == 0 || number == (json_int_t)identity->number) &&
	    (identity_has_key(identity, key) || (key[0] == '\0' && !by_key));
}

bool
roster_agrees(const json_t *a, const json_t *b)
{
	const json_t *member, *other;
	size_t i;

	json_array_foreach(members_of(a), i, member) {
		other = find_member(b, json_get_text(member, "name"));
		if (other == NULL || number_of(other) != number_of(member))
			return false;
	}
	return roster_count(a) == roster_count(b);
}
