/* Generates the mdoc tables of plans; see tables.c. */
#ifndef DROVER_MAN_PLAN_TABLES_H
#define DROVER_MAN_PLAN_TABLES_H

void	table_plan_states(void);
void	table_step_states(void);
void	table_guards(void);
void	table_operations(void);
void	table_knobs(void);
void	table_strategies(void);

/* Return the name for a constant: "limit.lower" for "LIMIT_LOWER". */
const char *strategy_name_of(const char *constant);

#endif
