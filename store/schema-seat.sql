-- Allow seat = 2, which nominates a node for a Raft role.

CREATE TABLE node_seat (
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
	seat		INTEGER NOT NULL CHECK (seat BETWEEN 0 AND 2)
) STRICT, WITHOUT ROWID;
INSERT INTO node_seat SELECT * FROM node;
DROP TABLE node;
ALTER TABLE node_seat RENAME TO node;
