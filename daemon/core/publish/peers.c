#include "core/publish/peers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "rules/line.h"

/* Return the index of the name, or the index at which to insert it. */
static size_t
find_index(const struct peers *known, const char *name)
{
	size_t low = 0, high = known->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (strcmp(known->nodes[middle]->name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct peers_node *
peers_find(const struct peers *known, const char *name)
{
	size_t i = find_index(known, name);

	return i < known->count && strcmp(known->nodes[i]->name, name) == 0 ?
	    known->nodes[i] : NULL;
}

struct peers_node *
peers_add(struct peers *known, const char *name)
{
	struct peers_node *node = peers_find(known, name);
	size_t i;

	if (node != NULL)
		return node;
	if (vec_reserve(&known->nodes, &known->capacity, known->count + 1) == 0)
		node = calloc(1, sizeof(*node));
	if (node == NULL)
		return NULL;
	str_set(node->name, sizeof(node->name), name);
	node->suspicion = -1;
	reported_init(&node->rows, known->schema);
	i = find_index(known, name);
	memmove(&known->nodes[i + 1], &known->nodes[i],
	    (known->count - i) * sizeof(struct peers_node *));
	known->nodes[i] = node;
	known->count++;
	return node;
}

static void
free_node(struct peers_node *node)
{
	report_stream_clear(&node->telling);
	report_stream_clear(&node->viewing);
	reported_free(&node->rows);
	json_decref(node->roster);
	free(node);
}

void
peers_remove(struct peers *known, const char *name)
{
	struct peers_node *node = peers_find(known, name);
	size_t i = find_index(known, name);

	if (node == NULL)
		return;
	free_node(node);
	known->count--;
	memmove(&known->nodes[i], &known->nodes[i + 1],
	    (known->count - i) * sizeof(struct peers_node *));
}

void
peers_free(struct peers *known)
{
	while (known->count > 0)
		free_node(known->nodes[--known->count]);
	free(known->nodes);
	known->nodes = NULL;
	known->capacity = 0;
}

char *
hello_encode(const struct hello *about)
{
	char schema[24], epoch[24];
	json_t *object;
	char *text;

	/* Use hex strings: not every JSON parser preserves 64-bit integers. */
	str_setf(schema, sizeof(schema), "%016" PRIx64, about->schema);
	str_setf(epoch, sizeof(epoch), "%016" PRIx64, about->epoch);
	object = json_pack("{s:s, s:I, s:I, s:b, s:s, s:s, s:s, s:s, s:s, "
	    "s:s, s:I, s:b}",
	    "version", about->version, "level", (json_int_t)about->level,
	    "server", (json_int_t)about->server, "has_log", about->has_log,
	    "address", about->address, "zone", about->zone,
	    "schema", schema, "epoch", epoch, "proof", about->proof,
	    "recoveries", about->recoveries,
	    "instance", (json_int_t)about->instance, "clone", about->clone);
	text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);
	json_decref(object);
	return text;
}

/* Copy a string member.  If it is missing, text is left unchanged. */
static int
parse_string(const json_t *object, const char *name, char *text,
    size_t capacity)
{
	const json_t *member = json_object_get(object, name);
	const char *value = json_string_value(member);

	if (member == NULL)
		return 0;
	if (value == NULL || strlen(value) >= capacity ||
	    !line_is_valid(value, strlen(value)))
		return -EPROTO;
	memcpy(text, value, strlen(value) + 1);
	return 0;
}

static int
parse_about(struct hello *about, const json_t *object)
{
	json_int_t level = 0, server = 0;
	char schema[24] = "", epoch[24] = "";
	int has_log = 0;

	if (json_unpack((json_t *)object, "{s?I, s?I, s?b}", "level", &level,
	    "server", &server, "has_log", &has_log) != 0 || level < 0 ||
	    server < 0 ||
	    parse_string(object, "version", about->version,
	    sizeof(about->version)) != 0 ||
	    parse_string(object, "address", about->address,
	    sizeof(about->address)) != 0 ||
	    parse_string(object, "zone", about->zone,
	    sizeof(about->zone)) != 0 ||
	    parse_string(object, "proof", about->proof,
	    sizeof(about->proof)) != 0 ||
	    parse_string(object, "recoveries", about->recoveries,
	    sizeof(about->recoveries)) != 0 ||
	    parse_string(object, "schema", schema, sizeof(schema)) != 0 ||
	    parse_string(object, "epoch", epoch, sizeof(epoch)) != 0)
		return -EPROTO;
	about->level = level;
	about->instance = (uint64_t)json_get_integer(object, "instance");
	about->clone = json_is_true(json_object_get(object, "clone"));
	about->server = (uint64_t)server;
	about->has_log = has_log != 0;
	about->schema = strtoull(schema, NULL, 16);
	about->epoch = strtoull(epoch, NULL, 16);
	return 0;
}

int
hello_parse(struct hello *about, const char *text)
{
	json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
	int error;

	memset(about, 0, sizeof(*about));
	error = json_is_object(object) ? parse_about(about, object) : -EPROTO;
	json_decref(object);
	if (error != 0)
		memset(about, 0, sizeof(*about));
	return error;
}
