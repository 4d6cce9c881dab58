/* Convert the stored text of a fault to the form that operators see. */
#ifndef DROVER_TEXT_FAULT_TEXT_H
#define DROVER_TEXT_FAULT_TEXT_H

/*
 * Separates a fault's symptom from the reason why drover does not repair the
 * fault.  Nodes of all versions parse this separator in the shared state, so
 * it must not change.
 */
#define FAULT_TEXT_SEPARATOR	"; not mended: "
#define FAULT_TEXT_SHOWN	"; not repaired: "
#define FAULT_TEXT_BYTES	720

/*
 * Copy a fault's text to "shown", replacing the separator with its wording for
 * display.  Returns "shown".
 */
const char *fault_text_format(char shown[FAULT_TEXT_BYTES], const char *text);

#endif
