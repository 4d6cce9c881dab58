-- Model aliases, and the key columns of feature level 17.  Versions 6 to 9 also
-- have them, but they are empty and older releases ignore them.

CREATE TABLE IF NOT EXISTS alias (
	name		TEXT PRIMARY KEY,
	models		TEXT NOT NULL,
	queue_limit	INTEGER NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

ALTER TABLE key ADD COLUMN tokens_per_day INTEGER NOT NULL DEFAULT 0;
ALTER TABLE key ADD COLUMN tokens_per_month INTEGER NOT NULL DEFAULT 0;
ALTER TABLE key ADD COLUMN hosted INTEGER NOT NULL DEFAULT 0;
ALTER TABLE key ADD COLUMN old_hash TEXT NOT NULL DEFAULT '';
ALTER TABLE key ADD COLUMN old_expires_ms INTEGER NOT NULL DEFAULT 0;
