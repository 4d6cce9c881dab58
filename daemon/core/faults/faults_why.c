/* Copy the error message of a backend that is down into its finding. */
#include <string.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/publish/row_text.h"

void
faults_explain_crashes(struct faults *faults,
    const struct table_image *backends)
{
	const struct drover_backend_row *row;
	struct finding_standing *standing;
	char object[TARGET_BYTES], text[sizeof(standing->text)];

	TABLE_IMAGE_EACH(row, backends) {
		if (row->state != DROVER_BACKEND_STATE_DOWN ||
		    row->message[0] == '\0')
			continue;
		target_of_backend(object, faults->node, row->name);
		standing = findings_find(&faults->findings,
		    FAULT_BACKEND_CRASH, object, "");
		copy_line(text, sizeof(text), row->message);
		if (standing == NULL || strcmp(standing->text, text) == 0)
			continue;
		strcpy(standing->text, text);
		faults->findings.revision++;
	}
}
