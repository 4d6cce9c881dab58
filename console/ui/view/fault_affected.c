/* The "Affected" panel of the Fault screen. */

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/target.h"
#include "shm/finding_table.h"
#include "status/status.h"
#include "text/client_name.h"
#include "text/request_routine.h"
#include "traits.h"
#include "view/fault_panels.h"

/* The direct requests that open a fault have all ended before it. */
#define DIRECT_LEAD_MS	120000
#define CLIENTS_MAX	64
#define NAMES_MAX	3	/* of unavailable models, in one line */
#define NAME_WIDTH_MAX	28

/* The recent requests of an API key, account or address. */
struct affected_client {
	char		 name[CLIENT_NAME_BYTES];
	int		 failed;
	int		 queued;
	bool		 may_have_more;	/* failures that are not listed */
};

struct affected_set {
	/* Whether each element of serving.models is affected. */
	bool			*has_model;
	int			 model_count;
	struct affected_client	 clients[CLIENTS_MAX];
	int			 client_count;
	bool			 fails_requests;	/* the class's trait */
	bool			 is_slowed;	/* by a fault that persists */
	/* Whether any of the models has errors, or can have unseen ones. */
	bool			 has_errors;
	bool			 is_bypassed;
	/*
	 * The models that have both a failing and a usable replica, and no
	 * direct clients, which cannot fail over.
	 */
	int			 rerouted_count;
};

static void
add_model(struct affected_set *set, const struct ui_data *data,
    const struct model_summary *served)
{
	if (served == NULL || set->has_model[served - data->serving.models])
		return;
	set->has_model[served - data->serving.models] = true;
	set->model_count++;
	set->has_errors |= served->errors > 0;
	set->is_bypassed |= (served->unseen & UNSEEN_ERRORS) != 0;
	set->rerouted_count += served->ready > 0 && !served->is_bypassed &&
	    served->replicas[REPLICA_FAILING] > 0;
}

static bool
is_on_target(const struct drover_model_row *replica, const char *target)
{
	char backend[TARGET_BYTES];

	target_in_segment(backend, replica->node, replica->backend);
	return strcmp(target, replica->node) == 0 ||
	    strcmp(target, backend) == 0;
}

static void
find_models(struct affected_set *set, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	const char *backend = finding_get_backend(fault->device);

	/* The device of a fault may be a model. */
	add_model(set, data, serving_find(&data->serving, fault->device));
	if (set->model_count > 0)
		return;
	ROW_EACH_WITH_DOWN(replica, data, model)
		if (is_on_target(replica, backend != NULL ? backend :
		    fault->target))
			add_model(set, data,
			    serving_find(&data->serving, replica->name));
}

/* Find or add a client.  Returns NULL if there are too many. */
static struct affected_client *
get_client(struct affected_set *set, const char *name)
{
	for (int i = 0; i < set->client_count; i++)
		if (strcmp(set->clients[i].name, name) == 0)
			return &set->clients[i];
	if (set->client_count == CLIENTS_MAX)
		return NULL;
	str_set(set->clients[set->client_count].name, CLIENT_NAME_BYTES, name);
	return &set->clients[set->client_count++];
}

static bool
overlaps_fault(const struct drover_request_row *request,
    const struct drover_fault_row *fault)
{
	double lead_ms = (double)(fault->since - request->started) / NS_PER_MS;

	if (fault->ended != 0 && request->started > fault->ended)
		return false;
	if (request_is_direct(request) &&
	    request->state == DROVER_REQUEST_STATE_FAILED)
		lead_ms -= DIRECT_LEAD_MS;
	return lead_ms <= 0 || !request_is_over(request) ||
	    request->duration >= lead_ms;
}

/*
 * A rejection or a client's timeout counts only if the fault is about failing
 * requests.  A refusal because of the client's own key or quota never does.
 */
static bool
has_failed(const struct drover_request_row *request, bool fails_requests)
{
	switch (request_classify(request)) {
	case ENDING_FAILED:
		return true;
	case ENDING_REJECTED:
		return fails_requests &&
		    (request->state != DROVER_REQUEST_STATE_REFUSED ||
		    request->status == 404 || request_is_direct(request));
	case ENDING_CANCELLED:
	case ENDING_UNKNOWN:
		return fails_requests && !(request->tokens > 0);
	default:
		return false;
	}
}

static int
compare_clients(const void *one, const void *other)
{
	const struct affected_client *a = one, *b = other;

	if (a->failed != b->failed)
		return b->failed - a->failed;
	return strcmp(a->name, b->name);
}

static bool
is_affected(const struct affected_set *set, const struct ui_data *data,
    const struct drover_request_row *request,
    const struct drover_fault_row *fault)
{
	const struct model_summary *served = serving_find(&data->serving,
	    request->model);
	const char *backend = finding_get_backend(fault->device);
	char target[TARGET_BYTES];

	if (served != NULL)
		return set->has_model[served - data->serving.models];
	target_in_segment(target, request->backend_node, request->backend);
	return request_is_direct(request) &&
	    strcmp(target, backend != NULL ? backend : fault->target) == 0;
}

static void
find_clients(struct affected_set *set, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	ROW_EACH_WITH_DOWN(request, data, request) {
		bool queued = request->state == DROVER_REQUEST_STATE_WAITING;
		struct affected_client *client;

		if (!queued && !has_failed(request, set->fails_requests))
			continue;
		/* A forwarded request is also listed by its first router. */
		if (request->passed_by[0] != '\0' ||
		    !overlaps_fault(request, fault))
			continue;
		if (!is_affected(set, data, request, fault))
			continue;
		client = get_client(set, CLIENT_NAME(request));
		if (client == NULL)
			continue;
		if (queued)
			client->queued++;
		else
			client->failed++;
		client->may_have_more = data->serving.listed_ns > fault->since;
	}
	qsort(set->clients, (size_t)set->client_count, sizeof(set->clients[0]),
	    compare_clients);
}

static void
draw_entry(struct grid *grid, struct panel panel, int y, const char *name,
    enum role role, const char *text)
{
	int width = MIN(NAME_WIDTH_MAX, (panel.width - 4) * 2 / 5);

	grid_text(grid, y, panel.x + 2, width, ROLE_NAME, name);
	grid_text(grid, y, panel.x + 3 + width, panel.width - 5 - width, role,
	    text);
}

static void
draw_model(const struct model_summary *served, bool is_slow, struct panel panel,
    struct grid *grid, int y)
{
	struct table_cell ready = {.text = ready.made};
	char traffic[48] = "", text[TABLE_VIEW_CELL_BYTES + 64];

	cell_ready(&ready, served);
	if (served->errors > 0)
		str_fmt(traffic, sizeof(traffic), ", %s fail",
		    FORMAT_SHORT(served_error_percent(served), UNIT_percent));
	else if (served->waiting > 0)
		str_fmt(traffic, sizeof(traffic), ", %s queued",
		    FORMAT_SHORT(served->waiting, UNIT_count));
	else if (served->requests >= 1)
		str_fmt(traffic, sizeof(traffic), ", %s req/s",
		    FORMAT_SHORT(served->requests, UNIT_per_s));
	if (served->expected == 1)
		str_fmt(text, sizeof(text), "%savailable",
		    served->ready > 0 ? "" : "un");
	else
		str_fmt(text, sizeof(text), "%s up", ready.made);
	if (is_slow && served->residence.is_loaded && served->ready > 0) {
		str_add(text, sizeof(text), "%s",
		    served->ready == 1 ? " but slow" : ", slow here");
		ready.role = ROLE_WARNING;
	}
	str_add(text, sizeof(text), "%s", traffic);
	draw_entry(grid, panel, y, served->name,
	    served->errors > 0 ? ROLE_MAJOR : ready.role, text);
}

/* Draw up to "rows" models, the most severely affected first. */
static void
draw_models(const struct affected_set *set, const struct ui_data *data,
    int rows, struct panel panel, struct grid *grid)
{
	int severity = (int)data->serving.severity, drawn = 0;

	for (; severity >= DROVER_SEVERITY_INFO; severity--) {
		for (uint32_t i = 0; i < data->serving.count; i++) {
			const struct model_summary *served =
			    &data->serving.models[i];

			if (drawn == rows)
				return;
			if (set->has_model[i] &&
			    (int)served_severity(served) == severity)
				draw_model(served, set->is_slowed, panel, grid,
				    panel.y + ++drawn);
		}
	}
}

static void
draw_client(const struct affected_client *client, const struct ui_data *data,
    struct panel panel, struct grid *grid, int y)
{
	char label[96], text[64];

	str_fmt(label, sizeof(label), "client %s", client->name);
	str_fmt(text, sizeof(text), "%d%s failed, %d%s queued", client->failed,
	    client->may_have_more ? "+" : "", client->queued,
	    data->serving.omits_requests ? "+" : "");
	draw_entry(grid, panel, y, label,
	    client->failed > 0 ? ROLE_MAJOR : ROLE_WARNING, text);
}

/* Return true if other replicas serve every model, and no failure is known. */
static bool
has_failed_over(const struct affected_set *set)
{
	return set->model_count > 0 && set->client_count == 0 &&
	    set->rerouted_count == set->model_count && !set->has_errors &&
	    !set->is_bypassed;
}

/* The list of requests is short, so an empty one does not refute a fault. */
static const char *
explain_no_clients(const struct affected_set *set)
{
	if (set->model_count == 0)
		return set->fails_requests ? "the affected models are unknown" :
		    "no model is known to be affected";
	if (set->is_bypassed)
		return "direct clients are not listed";
	if (has_failed_over(set))
		return "failover: no recent request failed";
	if (set->fails_requests || set->has_errors)
		return "the affected clients are unknown";
	return "no recent request failed or is queued";
}

/* The clients get half of the rows, and those that the models do not need. */
static void
draw_set(const struct affected_set *set, const struct ui_data *data,
    struct panel panel, struct grid *grid)
{
	int rows = panel.height - 2;
	int reserved = MIN(has_failed_over(set) ? 1 : set->client_count,
	    rows / 2);
	int models = MIN(set->model_count, rows - reserved);
	int clients = MIN(set->client_count, rows - models);
	int hidden = set->model_count - models + set->client_count - clients;
	int y = panel.y + 1 + models;
	char text[32];

	draw_models(set, data, models, panel, grid);
	for (int i = 0; i < clients; i++)
		draw_client(&set->clients[i], data, panel, grid, y + i);
	if (set->client_count == 0 && models < rows)
		grid_text(grid, y, panel.x + 2, panel.width - 4, ROLE_DIM,
		    explain_no_clients(set));
	str_fmt(text, sizeof(text), "%d more", hidden);
	if (hidden > 0)
		panel_footer(grid, panel, ROLE_TEXT, text);
	else if (clients > 0)
		panel_footer(grid, panel, ROLE_DIM, "recent requests");
}

/*
 * Collect the models and clients that a fault affects.  The caller frees
 * set->has_model.  Returns false if memory runs out.
 */
static bool
find_set(struct affected_set *set, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	*set = (struct affected_set){.fails_requests =
	    traits_class_has(fault->class, CLASS_FAILS_REQUESTS),
	    .is_slowed = !fault_is_over(fault) &&
	    traits_class_has(fault->class, CLASS_SLOWS_MODELS),
	    .has_model = calloc(data->serving.count + 1, sizeof(bool))};
	if (set->has_model == NULL)
		return false;
	find_models(set, data, fault);
	find_clients(set, data, fault);
	return true;
}

void
fault_affected_draw(const struct ui_data *data,
    const struct drover_fault_row *fault, struct panel panel, struct grid *grid)
{
	struct affected_set set;

	panel_frame(grid, panel, ROLE_RULE, "Affected");
	if (find_set(&set, data, fault))
		draw_set(&set, data, panel, grid);
	free(set.has_model);
}

void
fault_affected_add(struct plan_brief *brief, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	const struct model_summary *served = data->serving.models;
	struct affected_set set;
	char text[256] = "", phrase[192] = "";
	int count = 0;

	if (!find_set(&set, data, fault))
		return;
	for (uint32_t i = 0; i < data->serving.count; i++, served++)
		if (set.has_model[i] && served->ready == 0 &&
		    (served_is_unavailable(served) ||
		    served_severity(served) > DROVER_SEVERITY_INFO) &&
		    ++count <= NAMES_MAX)
			str_add(phrase, sizeof(phrase), ", %s", served->name);
	if (count == 1)
		str_add(text, sizeof(text), "%s is unavailable", phrase);
	else if (count > 1)
		str_add(text, sizeof(text), ", %d models are unavailable "
		    "(%s%s)", count, phrase + 2,
		    count > NAMES_MAX ? " and others" : "");
	for (int i = 0; i < set.client_count && set.clients[i].failed > 0; i++)
		str_add(text, sizeof(text), ", client %s (%d failed)",
		    set.clients[i].name, set.clients[i].failed);
	if (text[0] != '\0')
		plan_brief_add(brief, ROLE_MAJOR, "affected", "%s", text + 2);
	else if (has_failed_over(&set) && !fault_is_over(fault))
		plan_brief_add(brief, ROLE_TEXT, "clients", "no recent request "
		    "failed; requests go to the other replicas");
	free(set.has_model);
}
