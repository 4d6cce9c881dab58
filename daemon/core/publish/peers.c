#include "core/publish/peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/vec.h"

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
	if (vec_reserve(&known->nodes, &known->room, known->count + 1) == 0)
		node = calloc(1, sizeof(*node));
	if (node == NULL)
		return NULL;
	snprintf(node->name, sizeof(node->name), "%.64s", name);
	node->suspicion = -1;
	reported_init(&node->rows, known->like);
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
	known->room = 0;
}
