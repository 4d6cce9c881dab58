-- The weights that compute each name's embeddings.  Versions 6 to 13 also have
-- this table, but it is empty and older releases ignore it.

CREATE TABLE IF NOT EXISTS embedding (
	model		TEXT PRIMARY KEY,
	identity	TEXT NOT NULL,
	holders		TEXT NOT NULL,
	version		INTEGER NOT NULL,
	changed_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
