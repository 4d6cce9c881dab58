-- Releases added the following to files of versions 6 to 13 without a migration
-- of their own, so such a file may already have any part of it.  state.c has
-- first added the missing columns.

-- The pinned public key of each node.

CREATE TABLE IF NOT EXISTS pin (
	node		TEXT PRIMARY KEY,
	key		TEXT NOT NULL CHECK (length(key) = 64),
	former		TEXT NOT NULL CHECK (length(former) IN (0, 64))
) STRICT, WITHOUT ROWID;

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

-- Model aliases.

CREATE TABLE IF NOT EXISTS alias (
	name		TEXT PRIMARY KEY,
	models		TEXT NOT NULL,
	queue_limit	INTEGER NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The weights that compute each name's embeddings.

CREATE TABLE IF NOT EXISTS embedding (
	model		TEXT PRIMARY KEY,
	identity	TEXT NOT NULL,
	holders		TEXT NOT NULL,
	version		INTEGER NOT NULL,
	changed_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The checksums in the meta row protect all other rows, but nothing protects
-- the meta row itself, so we keep a copy.

CREATE TABLE IF NOT EXISTS meta_copy AS SELECT * FROM meta;

CREATE TRIGGER IF NOT EXISTS meta_is_copied AFTER UPDATE ON meta
BEGIN
	UPDATE meta_copy SET applied_index = NEW.applied_index,
		applied_term = NEW.applied_term, cluster_ms = NEW.cluster_ms,
		wall_ms = NEW.wall_ms, feature_level = NEW.feature_level,
		serving_index = NEW.serving_index, log_base = NEW.log_base,
		log_base_ms = NEW.log_base_ms, chain = NEW.chain,
		audit_hash = NEW.audit_hash, sum = NEW.sum;
END;

-- The hash of the last record of each range that state_prune.c has deleted from
-- the audit log.

CREATE TABLE IF NOT EXISTS audit_gap (
	id		INTEGER PRIMARY KEY,
	hash		TEXT NOT NULL
) STRICT;

DROP TRIGGER IF EXISTS audit_is_never_deleted;
CREATE TRIGGER audit_is_never_deleted BEFORE DELETE ON audit
WHEN OLD.id NOT IN (SELECT id FROM audit_gap)
BEGIN SELECT RAISE(ABORT, 'audit is append-only'); END;

-- Allow seat = 2, which nominates a node for a Raft role.

CREATE TABLE node_14 (
	name		TEXT PRIMARY KEY,
	address		TEXT NOT NULL,
	version		TEXT NOT NULL,
	member		INTEGER NOT NULL CHECK (member BETWEEN 0 AND 2),
	state		INTEGER NOT NULL CHECK (state BETWEEN 0 AND 3),
	state_reason	TEXT NOT NULL,
	state_ms	INTEGER NOT NULL,
	registered_ms	INTEGER NOT NULL,
	drain		INTEGER NOT NULL CHECK (drain BETWEEN 0 AND 4),
	drain_index	INTEGER NOT NULL,
	drain_who	TEXT NOT NULL,
	drain_reason	TEXT NOT NULL CHECK (drain = 0 OR drain_reason <> ''),
	drain_ms	INTEGER NOT NULL,
	drain_wall_ms	INTEGER NOT NULL,
	drain_deadline_ms INTEGER NOT NULL,
	drain_end_ms	INTEGER NOT NULL,
	drain_in_flight	INTEGER NOT NULL,
	drain_forced	INTEGER NOT NULL CHECK (drain_forced IN (0, 1)),
	number		INTEGER NOT NULL,
	server		INTEGER NOT NULL,
	zone		TEXT NOT NULL,
	seat		INTEGER NOT NULL CHECK (seat BETWEEN 0 AND 2),
	agentless	INTEGER NOT NULL DEFAULT 0,
	intermittent	INTEGER NOT NULL DEFAULT 0,
	typed		INTEGER NOT NULL DEFAULT 0,
	absence		INTEGER NOT NULL DEFAULT 0,
	wake_address	TEXT NOT NULL DEFAULT '',
	silent_ms	INTEGER NOT NULL DEFAULT 0,
	silent_offset	INTEGER NOT NULL DEFAULT 0,
	silent_bytes	INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;
INSERT INTO node_14 SELECT * FROM node;
DROP TABLE node;
ALTER TABLE node_14 RENAME TO node;
