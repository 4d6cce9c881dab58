-- Detector thresholds that were raised after a false alarm.

CREATE TABLE IF NOT EXISTS bar (
	id		INTEGER PRIMARY KEY,
	class		INTEGER NOT NULL,
	target		TEXT NOT NULL,
	device		TEXT NOT NULL,
	threshold_milli	INTEGER NOT NULL,
	kind		INTEGER NOT NULL,
	least		INTEGER NOT NULL,
	made_ms		INTEGER NOT NULL,
	text		TEXT NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
