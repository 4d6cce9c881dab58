/* The generated parts of drover.conf(5), printed to standard output. */
#ifndef DROVER_MAN_CONFIG_TABLES_H
#define DROVER_MAN_CONFIG_TABLES_H

/* Print all parameters outside the fault_tolerance section. */
void	table_config(void);
/* Print the fault_tolerance parameters. */
void	table_config_compatibility(void);
/* Print the constraints between parameters. */
void	table_config_rules(void);

#endif
