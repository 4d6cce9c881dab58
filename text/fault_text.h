/* Convert the stored text of a fault to the form that operators see. */
#ifndef DROVER_TEXT_FAULT_TEXT_H
#define DROVER_TEXT_FAULT_TEXT_H

/*
 * A stored fault text consists of the symptom, and optionally this separator
 * and the reason why drover does not repair the fault.  Nodes of all versions
 * parse the separator, so it must not change.
 */
#define FAULT_TEXT_SEPARATOR	"; not mended: "
#define FAULT_TEXT_SHOWN	"; not repaired: "
#define FAULT_TEXT_BYTES	720
/* The text of a prediction that was made in shadow mode starts with this. */
#define PREDICTION_UNPROVEN	"unproven: "

/*
 * Copy a fault's text for display, replacing FAULT_TEXT_SEPARATOR with
 * FAULT_TEXT_SHOWN.  Returns the buffer.
 */
const char *fault_text_format(char shown[FAULT_TEXT_BYTES], const char *text);

#endif
