/* Publishes the tracked replicas in the offload table. */
#include <math.h>
#include <string.h>

#include "core/diagnose/offload.h"
#include "core/publish/row_text.h"
#include "lib/str.h"

/* Rounding must not turn a part into all or nothing. */
static double
to_percent(double share)
{
	if (share >= OFFLOAD_FULL_SHARE)
		return 100;
	return share > 0 ? fmax(round(100 * share), 1) : share;
}

int
offload_set_rows(const struct offload *offload, struct table_image *image)
{
	const struct offload_replica *replica = offload->memory.replicas;
	char key[TABLE_IMAGE_KEY_BYTES];
	struct drover_offload_row row;
	int error = 0;

	table_image_begin(image);
	for (size_t i = 0; error == 0 && i < offload->memory.count;
	    i++, replica++) {
		if (!replica->is_listed || (replica->load == 0 &&
		    isnan(replica->past.last_share) &&
		    replica->use.used_ns == 0))
			continue;
		memset(&row, 0, sizeof(row));
		COPY(row.model, replica->model);
		COPY(row.backend, replica->backend);
		COPY(row.node, offload->core->name);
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
