-- Multi-node clusters: each node's identity, zone and Raft role, and the
-- invitations to join.

CREATE TABLE node_5 (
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
	seat		INTEGER NOT NULL CHECK (seat BETWEEN 0 AND 1)
) STRICT, WITHOUT ROWID;
INSERT INTO node_5 SELECT *, 0, 0, '', 0 FROM node;
DROP TABLE node;
ALTER TABLE node_5 RENAME TO node;

CREATE TABLE cluster (
	name		TEXT PRIMARY KEY,
	who		TEXT NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE invitation (			-- hashes only
	id		TEXT PRIMARY KEY,
	hash		TEXT NOT NULL CHECK (length(hash) = 64),
	seat		INTEGER NOT NULL CHECK (seat BETWEEN 0 AND 1),
	uses		INTEGER NOT NULL,
	who		TEXT NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL,
	expires_ms	INTEGER NOT NULL,
	expires_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
