/* The doctor's check of the models that run on the CPU of a GPU machine. */
#include "doctor.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "text/gpu_use.h"
#include "text/text.h"

#define RUNBOOK	"drover-model-offgpu"

static bool
has_gpu(const struct doctor *doctor, const char *node)
{
	json_t *row;
	size_t i;

	EACH_ROW("devices")
		if (row_is(row, "node", node) && row_is(row, "kind", "gpu"))
			return true;
	return false;
}

/* Return true if the check of the faults covers the replica. */
static bool
has_fault(const struct doctor *doctor, const char *target, const char *model)
{
	const struct fault_kind *kind;
	json_t *row;
	size_t i;

	EACH_ROW("faults")
		if ((kind = fault_kind_by_name(json_get_text(row, "class"))) !=
		    NULL && strcmp(kind->page, RUNBOOK) == 0 &&
		    row_is(row, "target", target) &&
		    !row_is(row, "state", "suspected") &&
		    model_name_denotes(json_get_text(row, "device"), model))
			return true;
	return false;
}

static void
check_replica(struct doctor *doctor, const json_t *row)
{
	unsigned int reason = cpu_reason_find(json_get_text(row, "cpu_reason"));
	const json_t *share = json_object_get(row, "gpu_share");
	const char *model = json_get_text(row, "name");
	const char *node = json_get_text(row, "node");
	bool is_intended = row_is(row, "intended", "yes");
	char target[160], summary[512];

	if (reason == DROVER_CPU_REASON_NO_GPU ||
	    (reason == DROVER_CPU_REASON_NONE && (!json_is_number(share) ||
	    json_number_value(share) >= 99.5 || !has_gpu(doctor, node))))
		return;
	if (str_build(target, sizeof(target), "%s/%s", node,
	    json_get_text(row, "backend")) != 0 ||
	    has_fault(doctor, target, model))
		return;
	str_fmt(summary, sizeof(summary), "%s on %s ", model, target);
	if (json_number_value(share) > 0)
		str_add(summary, sizeof(summary), "is only %.0f %% in GPU "
		    "memory", json_number_value(share));
	else
		str_add(summary, sizeof(summary), "%s the CPU",
		    json_is_number(share) ? "runs on" : "uses");
	str_add(summary, sizeof(summary), " (%s%s)",
	    reason == DROVER_CPU_REASON_NONE ? "reason unknown" :
	    cpu_reason_word(reason), is_intended ? ", marked as intended" : "");
	if (is_intended || cpu_reason_severity(reason) == DROVER_SEVERITY_INFO)
		doctor_note(doctor, "models", summary, json_get_text(row, "cpu_detail"));
	else
		doctor_report(doctor, WARNING("models"),
		    json_get_text(row, "cpu_detail"),
		    "see " RUNBOOK "(7)", "%s", summary);
}

void
doctor_check_models(struct doctor *doctor)
{
	json_t *row;
	size_t i;

	EACH_ROW("models")
		check_replica(doctor, row);
}
