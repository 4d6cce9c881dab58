#include "status/event_text.h"

const char *
event_text_complete(const struct ui_data *data,
    const struct drover_event *event, char text[EVENT_FULL_BYTES])
{
	const struct data_table *audit = &data->table[DROVER_TABLE_AUDIT];
	const struct data_table *faults = &data->table[DROVER_TABLE_FAULT];
	const struct data_table *plans = &data->table[DROVER_TABLE_PLAN];

	return event_records_complete(&(struct event_records){
	    .audit = (void *)audit->rows, .audit_count = audit->slots,
	    .faults = (void *)faults->rows, .fault_count = faults->slots,
	    .plans = (void *)plans->rows, .plan_count = plans->slots },
	    event, text);
}
