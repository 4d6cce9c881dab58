#include <stdio.h>
#include <string.h>

#include "cluster/mdns_services.h"
#include "lib/str.h"

/* The fields of a line.  Interface, protocol and name form the key. */
enum field {
	FIELD_EVENT,
	FIELD_INTERFACE,
	FIELD_PROTOCOL,
	FIELD_NAME,
	FIELD_TYPE,
	FIELD_DOMAIN,
	FIELD_HOST,
	FIELD_ADDRESS,
	FIELD_PORT,
	FIELD_TEXTS,
	FIELDS
};

struct mdns_part {
	const char	*begin;
	int		 length;
};

/* Split a line and return the field count.  Semicolons in names are escaped. */
static int
split_fields(const char *line, struct mdns_part parts[FIELDS])
{
	int count;

	for (count = 0; count < FIELDS; count++) {
		parts[count].begin = line;
		/* The last field extends to the end of the line. */
		parts[count].length = (int)(count == FIELD_TEXTS ?
		    strlen(line) : strcspn(line, ";"));
		line += parts[count].length;
		if (*line == '\0')
			return count + 1;
		line++;
	}
	return count;
}

/* Copy the value of a "KEY=VALUE" TXT entry, or "" if there is none. */
static void
find_text(const struct mdns_part *texts, const char *key, char *value,
    size_t size)
{
	const char *found = strstr(texts->begin, key);

	value[0] = '\0';
	if (found == NULL)
		return;
	found += strlen(key);
	snprintf(value, size, "%.*s", (int)strcspn(found, "\""), found);
}

static struct mdns_service *
find_service(struct mdns_services *services, const char *key)
{
	size_t i;

	for (i = 0; i < services->count; i++)
		if (strcmp(services->list[i].key, key) == 0)
			return &services->list[i];
	return NULL;
}

static void
write_address(const struct mdns_part parts[FIELDS], char address[ADDRESS_BYTES])
{
	const struct mdns_part *bare = &parts[FIELD_ADDRESS];
	const struct mdns_part *port = &parts[FIELD_PORT];
	const struct mdns_part *zone = &parts[FIELD_INTERFACE];

	if (memchr(bare->begin, ':', (size_t)bare->length) == NULL)
		snprintf(address, ADDRESS_BYTES, "%.*s:%.*s", bare->length,
		    bare->begin, port->length, port->begin);
	else if (str_has_prefix(bare->begin, "fe80:"))
		snprintf(address, ADDRESS_BYTES, "[%.*s%%%.*s]:%.*s",
		    bare->length, bare->begin, zone->length, zone->begin,
		    port->length, port->begin);
	else
		snprintf(address, ADDRESS_BYTES, "[%.*s]:%.*s", bare->length,
		    bare->begin, port->length, port->begin);
}

static void
add_service(struct mdns_services *services,
    const struct mdns_part parts[FIELDS], const char *key)
{
	struct mdns_service found, *known = find_service(services, key);
	char cluster[MDNS_NAME_BYTES];

	find_text(&parts[FIELD_TEXTS], "\"cluster=", cluster, sizeof(cluster));
	find_text(&parts[FIELD_TEXTS], "\"node=", found.node,
	    sizeof(found.node));
	write_address(parts, found.address);
	if (strcmp(cluster, services->cluster) != 0 ||
	    found.node[0] == '\0' || !address_is_valid(found.address))
		return;
	if (known == NULL) {
		if (services->count == MDNS_SERVICES_MAX)
			return;
		known = &services->list[services->count++];
	}
	str_copy(found.key, sizeof(found.key), key);
	*known = found;
}

void
mdns_services_line(struct mdns_services *services, const char *line)
{
	struct mdns_service *known;
	struct mdns_part parts[FIELDS];
	char key[sizeof(known->key)];
	int length, count = split_fields(line, parts);

	if (count <= FIELD_NAME)
		return;
	length = (int)(parts[FIELD_NAME].begin - parts[FIELD_INTERFACE].begin) +
	    parts[FIELD_NAME].length;
	if ((size_t)length >= sizeof(key))
		return;
	snprintf(key, sizeof(key), "%.*s", length,
	    parts[FIELD_INTERFACE].begin);
	if (line[0] == '=' && count == FIELDS)
		add_service(services, parts, key);
	known = find_service(services, key);
	if (line[0] == '-' && known != NULL)
		*known = services->list[--services->count];
}
