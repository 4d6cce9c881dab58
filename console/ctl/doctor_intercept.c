/* Shows whether the interceptions of this machine are in force. */
#include "doctor.h"
#include "intercept/record.h"
#include "lib/str.h"

static void
check_interception(void *context, const char *backend)
{
	struct intercept_status status = intercept_status_read(backend);
	struct intercept_settings settings;
	struct doctor *doctor = context;
	char text[256];

	str_fmt(text, sizeof(text), "remove the cause, or run droverctl "
	    "intercept %s again; see drover-intercept(7)", backend);
	if (status.state != INTERCEPT_ACTIVE) {
		doctor_report(doctor, WARNING("intercept"), status.text, text,
		    "the interception of %s is suspended, so its clients "
		    "reach it directly", backend);
		return;
	}
	if (intercept_settings_read(&settings, backend) && settings.failover &&
	    !status.failover)
		doctor_report(doctor, WARNING("intercept"), "", text,
		    "the clients of %s cannot fail over, because the server "
		    "may have a key, or router.keys is always", backend);
	str_fmt(text, sizeof(text), "the interception of %s is in force%s",
	    backend, status.failover ? ", with failover" : "");
	doctor_note(doctor, "intercept", text, status.text);
}

void
doctor_check_interceptions(struct doctor *doctor)
{
	if (doctor->options->place.connect == NULL)
		intercept_settings_list(check_interception, doctor);
}
