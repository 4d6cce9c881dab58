#include "core/machine/router_port.h"

#include <limits.h>
#include <unistd.h>

#include "core/publish/row_text.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/log.h"

#define SETTING		"router.listen"

static bool
has_routed_request(const struct core_services *core)
{
	const struct drover_traffic_row *row;

	ROUTER_READER_EACH(row, core->router, TRAFFIC)
		if (row->requests > 0)
			return true;
	return false;
}

static void
record_use(struct router_port *port, const struct core_services *core)
{
	char path[PATH_MAX];
	int error;

	str_setf(path, sizeof(path), "%s/router-used",
	    core->options->state_directory);
	if (!port->is_loaded)
		port->was_used = access(path, F_OK) == 0;
	port->is_loaded = true;
	if (port->was_used || !has_routed_request(core))
		return;
	port->was_used = true;
	error = file_replace(path, 0640, NULL, 0, FILE_UNSYNCED);
	if (error != 0)
		log_warnx("cannot write %s: %s", path, strerror(-error));
}

void
router_port_check(struct router_port *port, const struct core_services *core,
    struct finding_list *findings)
{
	struct finding_row *rows = findings->rows;

	record_use(port, core);
	port->has_note = false;
	/* An operator who has chosen an address expects the router there. */
	if (port->was_used || config_is_changed(core->config, SETTING))
		return;
	for (size_t i = 0; i < findings->count; i++)
		if (rows[i].class == FAULT_LISTEN_FAILED &&
		    strcmp(rows[i].device, SETTING) == 0) {
			rows[i] = rows[--findings->count];
			port->has_note = true;
			return;
		}
}

int
router_port_add_note(const struct router_port *port,
    const struct core_services *core, struct table_image *image)
{
	struct drover_server_note_row row;

	if (!port->has_note)
		return 0;
	memset(&row, 0, sizeof(row));
	COPY(row.node, core->name);
	COPY(row.backend, "router");
	COPY(row.topic, "port");
	str_fmt(row.text, sizeof(row.text), "the router is off, because "
	    "it could not open %s; direct clients are not affected",
	    core->config->router.listen);
	COPY(row.advice, "to use the router, set " SETTING " to a free port; "
	    "droverd's log gives the error");
	return table_image_name(image, "\nport", &row);
}
