/* Publishes the tracked replicas in the offload table. */
#include <math.h>
#include <string.h>

#include "core/diagnose/offload.h"
#include "core/publish/row_text.h"
#include "core/sample/backends.h"
#include "lib/str.h"
#include "lib/util.h"

/* Rounding must not turn a part into all or nothing. */
static double
to_percent(double share)
{
	if (share >= OFFLOAD_FULL_SHARE)
		return 100;
	return share > 0 ? fmax(round(100 * share), 1) : share;
}

/* A server whose canaries have failed too, and now succeed, has recovered. */
static double
count_errors(const struct request_history *clients,
    const struct request_history *canaries)
{
	return canaries->failed_ms >= clients->failing_ms &&
	    canaries->served_ms > MAX(clients->failed_ms, canaries->failed_ms) ?
	    0 : clients->errors;
}

/* One model's success says nothing about another's failure. */
static bool
has_failing_canary(const struct backend_status *status)
{
	const struct replica_record *record;

	RECORD_EACH(record, status)
		if (record_get_history(status, record->model,
		    OF_CANARIES).failures > 0)
			return true;
	return false;
}

/* Routed requests need no columns, because the route table has them. */
static void
set_evidence(struct drover_offload_row *row,
    const struct backend_status *status)
{
	struct request_history clients, canaries;

	clients = record_get_history(status, row->model, OF_DIRECT);
	canaries = record_get_history(status, row->model, OF_CANARIES);
	row->failures = count_errors(&clients, &canaries);
	row->canary_passed = row->failures > 0 && canaries.failures == 0 &&
	    canaries.served_ms > clients.failing_ms;
	clients = record_get_history(status, RECORD_UNKNOWN_MODEL, OF_DIRECT);
	canaries = record_sum_history(status, OF_CANARIES);
	row->unattributed = has_failing_canary(status) ? clients.errors :
	    count_errors(&clients, &canaries);
}

int
offload_set_rows(const struct offload *offload, struct table_image *image)
{
	const struct offload_replica *replica = offload->memory.replicas;
	const struct backends *backends = offload->core->backends;
	const struct backend_status *status;
	char key[TABLE_IMAGE_KEY_BYTES];
	struct drover_offload_row row;
	int error = 0;

	table_image_begin(image);
	for (size_t i = 0; error == 0 && i < offload->memory.count;
	    i++, replica++) {
		if (!replica->is_listed)
			continue;
		memset(&row, 0, sizeof(row));
		COPY(row.model, replica->model);
		COPY(row.backend, replica->backend);
		COPY(row.node, offload->core->name);
		status = backends_find(backends, row.backend);
		if (status != NULL)
			set_evidence(&row, status);
		if (replica->load == 0 && isnan(replica->past.last_share) &&
		    replica->use.used_ns == 0 && row.failures == 0 &&
		    row.unattributed == 0)
			continue;
		row.gpu_share = to_percent(replica->share);
		row.gpu_share_last = to_percent(replica->past.last_share);
		row.last_used = replica->use.used_ns;
		row.speed = replica->use.speed > 0 ? replica->use.speed : NAN;
		row.memory_last = replica->use.memory_bytes > 0 ?
		    replica->use.memory_bytes : NAN;
		if (replica->load != 0 && replica->judged_ms != 0) {
			row.cpu_reason = (uint8_t)replica->result.reason;
			str_clip(row.cpu_detail, sizeof(row.cpu_detail),
			    replica->result.diagnosis.explanation);
		}
		str_setf(key, sizeof(key), "%s/%s", row.backend, row.model);
		error = table_image_name(image, key, &row);
	}
	table_image_end(image, NULL, NULL);
	return error;
}
