-- The desired number of replicas of each model.

CREATE TABLE IF NOT EXISTS placement (
	model		TEXT PRIMARY KEY,
	least		INTEGER NOT NULL CHECK (least >= 0),
	most		INTEGER NOT NULL CHECK (most >= least),
	labels		TEXT NOT NULL,
	idle_ms		INTEGER NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
