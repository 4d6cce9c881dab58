/*
 * Temperatures from hwmon chips and thermal zones.  Sensors are identified by
 * name, because their numbers change between boots.
 *
 * The name is sensor/CHIP/LABEL for hwmon, sensor/CHIP@DEVICE/LABEL if several
 * chips share a name, and sensor/thermal/TYPE for a zone.  A zone that also
 * appears as a hwmon chip is listed only as a zone.
 */
#ifndef DROVER_COLLECT_SENSOR_H
#define DROVER_COLLECT_SENSOR_H

#include "collect/source.h"

struct sensor {
	char		name[64];
	char		label[64];
	char		disk[32]; /* the disk that the sensor measures, or "" */
	bool		gpu;		/* the sensor is on a graphics card */
	bool		held;		/* use celsius until the next scan */
	double		celsius;
	struct collect_source	input;	/* thousandths of a degree Celsius */
};

struct sensors {
	struct sensor	*sensors;	/* sorted by name */
	size_t		 count;
	size_t		 room;
};

/* Rebuild the list of sensors.  sysfs is normally "/sys". */
void	sensors_scan(struct sensors *sensors, const char *sysfs,
	    struct source_buffer *buffer);
void	sensors_close(struct sensors *sensors);

/* Return degrees Celsius, or NaN if the value is implausible. */
double	temperature_parse(struct collect_text text);

#endif
