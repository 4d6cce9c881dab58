-- API keys for inference requests, and their rate limits.

CREATE TABLE key (				-- hashes only
	name		TEXT PRIMARY KEY,
	hash		TEXT NOT NULL CHECK (length(hash) IN (0, 64)),
	class		INTEGER NOT NULL CHECK (class BETWEEN 0 AND 2),
	requests_per_minute INTEGER NOT NULL,
	tokens_per_minute INTEGER NOT NULL,
	concurrency	INTEGER NOT NULL,
	models		TEXT NOT NULL,
	manage		INTEGER NOT NULL CHECK (manage IN (0, 1)),
	who		TEXT NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL,
	expires_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
