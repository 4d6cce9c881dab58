/* Convert an entry with typed values for members that parse its text. */

#include "lib/str.h"
#include "rules/typed.h"
#include "text/fault_text.h"
#include "text/stored/legacy_text.h"

#define PREDICTION_TEXT_BYTES	sizeof(((struct row_prediction *)NULL)->text)

/* The texts of the other entries already have the format of older releases. */
static void
embed_values(const struct cluster_state *state, struct entry *entry, char *text,
    size_t size)
{
	const char *reason = entry_text(entry, ARGUMENT_REASON);
	const char *given = entry_text(entry, ARGUMENT_TEXT);
	struct absence absence;

	if (entry_argument(entry, ARGUMENT_ABSENCE) != NULL) {
		absence = typed_entry_absence(entry);
		legacy_format_absence(text, size, absence.kind,
		    absence.wake_address, reason);
		entry_replace_text(entry, ARGUMENT_REASON, text);
	} else if (entry_number(entry, ARGUMENT_END_CODE, PLAN_END_NONE) ==
	    PLAN_END_WITHDRAWN) {
		str_fmt(text, size, LEGACY_WITHDRAWN "%s", reason);
		entry_replace_text(entry, ARGUMENT_REASON, text);
	} else if (entry_argument(entry, ARGUMENT_REPAIR_NOTE) != NULL) {
		(void)fault_text_join(text, state_fault_text_bytes(state),
		    given, LEGACY_NOT_REPAIRED,
		    entry_text(entry, ARGUMENT_REPAIR_NOTE));
		entry_replace_text(entry, ARGUMENT_TEXT, text);
	} else if (entry_number(entry, ARGUMENT_UNPROVEN, 0) != 0 &&
	    !legacy_is_unproven(given)) {
		(void)fault_text_join(text, PREDICTION_TEXT_BYTES,
		    LEGACY_UNPROVEN, "", given);
		entry_replace_text(entry, ARGUMENT_TEXT, text);
	}
}

const struct entry *
downgrade_entry(const struct cluster_state *state, const struct entry *entry,
    struct downgraded_entry *buffer)
{
	struct entry *copy = &buffer->entry;
	uint8_t count = 0;
	size_t i;

	if (typed_is_enabled(state))
		return entry;
	*copy = *entry;
	embed_values(state, copy, buffer->text, sizeof(buffer->text));
	for (i = 0; i < copy->argument_count; i++)
		if (!typed_is_argument(copy->arguments[i].number))
			copy->arguments[count++] = copy->arguments[i];
	copy->argument_count = count;
	return copy;
}
