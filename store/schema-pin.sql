-- The pinned public key of each node.  Version 6 also has this table, but it is
-- empty and older releases ignore it.

CREATE TABLE IF NOT EXISTS pin (
	node		TEXT PRIMARY KEY,
	key		TEXT NOT NULL CHECK (length(key) = 64),
	former		TEXT NOT NULL CHECK (length(former) IN (0, 64))
) STRICT, WITHOUT ROWID;
