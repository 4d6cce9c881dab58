/* Generates the mdoc tables of faults and predictions; see tables.c. */
#ifndef DROVER_MAN_FAULT_TABLES_H
#define DROVER_MAN_FAULT_TABLES_H

void	table_fault_states(void);
void	table_fault_classes(void);
void	table_fault_causes(void);
void	table_diagnoses(void);
void	table_gpu_errors(void);
void	table_outcomes(void);

#endif
