#include <string.h>
#include <unistd.h>

#include "config/config.h"
#include "lib/str.h"

void
config_node_name(const struct config *config, char name[64])
{
	if (config->node.name[0] != '\0')
		str_copy(name, 64, config->node.name);
	else if (gethostname(name, 64) == 0)
		name[strcspn(name, ".")] = '\0';
	else
		str_copy(name, 64, "localhost");
}
