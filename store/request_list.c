#include "store/request_list.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "store/request_json.h"
#include "text/request_ending.h"
#include "text/request_time.h"

enum history_share
history_share_of(const struct drover_request_row *row)
{
	switch (request_classify(row)) {
	case ENDING_FAILED:
		return HISTORY_SHARE_FAILED;
	case ENDING_REJECTED:
		return HISTORY_SHARE_REJECTED;
	default:
		return HISTORY_SHARE_ORDINARY;
	}
}

bool
request_is_over(const struct drover_request_row *row)
{
	return row->state != DROVER_REQUEST_STATE_WAITING &&
	    row->state != DROVER_REQUEST_STATE_RUNNING;
}

bool
request_query_matches(const struct request_query *query,
    const struct drover_request_row *row)
{
	return row->started <= query->until_ns && (!request_is_over(row) ||
	    request_end_ns(row) >= query->since_ns) &&
	    (query->id == NULL || strcmp(row->id, query->id) == 0) &&
	    (!query->failed || history_share_of(row) != HISTORY_SHARE_ORDINARY);
}

struct listed_request *
request_list_add(struct request_list *list, const json_t *object)
{
	struct listed_request *item;

	if (vec_reserve(&list->items, &list->capacity, list->count + 1) != 0)
		return NULL;
	item = &list->items[list->count];
	if (!request_json_read(&item->row, object))
		return NULL;
	item->skipped = json_get_integer(object, "skipped");
	list->count++;
	return item;
}

void
request_list_move(struct request_list *list, struct request_list *from)
{
	if (from->count > 0 && vec_reserve(&list->items, &list->capacity,
	    list->count + from->count) == 0) {
		memcpy(list->items + list->count, from->items,
		    from->count * sizeof(*from->items));
		list->count += from->count;
	}
	list->more |= from->more;
	request_list_free(from);
}

/* Clients may reuse an ID, so a request is identified by its arrival too. */
static int
compare_identities(const struct drover_request_row *a,
    const struct drover_request_row *b)
{
	int order = strcmp(a->id, b->id);

	if (a->started != b->started)
		return a->started < b->started ? 1 : -1;
	return order != 0 ? order : strcmp(a->node, b->node);
}

/* Of the copies of a request, the most informative one comes first. */
static int
compare_items(const void *one, const void *other)
{
	const struct listed_request *a = one, *b = other;
	int order = compare_identities(&a->row, &b->row);

	if (order == 0)
		order = request_is_over(&b->row) -
		    request_is_over(&a->row);
	return order != 0 ? order :
	    (a->skipped < b->skipped) - (a->skipped > b->skipped);
}

void
request_list_trim(struct request_list *list, size_t limit)
{
	struct listed_request *items = list->items;
	size_t kept = 1;

	if (list->count == 0)
		return;
	qsort(items, list->count, sizeof(*items), compare_items);
	for (size_t i = 1; i < list->count; i++)
		if (compare_identities(&items[i].row,
		    &items[kept - 1].row) != 0)
			memmove(&items[kept++], &items[i], sizeof(*items));
	list->more |= kept > limit;
	list->count = MIN(kept, limit);
}

void
request_list_write(const struct request_list *list, struct json_writer *text)
{
	json_writer_text(text, ",\"requests\":[");
	for (size_t i = 0; i < list->count; i++) {
		json_writer_text(text, i > 0 ? "," : "");
		request_json_write(text, &list->items[i].row, false);
		json_writer_text(text, ",\"skipped\":");
		json_writer_integer(text, list->items[i].skipped);
		json_writer_text(text, "}");
	}
	json_writer_text(text, list->more ? "],\"more\":true" :
	    "],\"more\":false");
}

void
request_list_free(struct request_list *list)
{
	free(list->items);
	*list = (struct request_list){ 0 };
}
