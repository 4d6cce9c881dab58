-- The pinned public key of each node.

CREATE TABLE IF NOT EXISTS pin (
	node		TEXT PRIMARY KEY,
	key		TEXT NOT NULL CHECK (length(key) = 64),
	former		TEXT NOT NULL CHECK (length(former) IN (0, 64))
) STRICT, WITHOUT ROWID;
