/* Convert the stored text of a fault to the form that operators see. */
#ifndef DROVER_TEXT_FAULT_TEXT_H
#define DROVER_TEXT_FAULT_TEXT_H

/*
 * Separates the symptom from the reason why drover does not repair it.  Nodes
 * of all versions parse this in the shared state, so it must not change.
 */
#define FAULT_TEXT_SEPARATOR	"; not mended: "
#define FAULT_TEXT_BYTES	272

/* Write the text with the separator reworded.  Returns shown. */
const char *fault_text_format(char shown[FAULT_TEXT_BYTES], const char *text);

#endif
