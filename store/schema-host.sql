-- Hosts without droverd.  Older releases ignore these columns until one is set.
ALTER TABLE node ADD COLUMN agentless INTEGER NOT NULL DEFAULT 0;
ALTER TABLE node ADD COLUMN intermittent INTEGER NOT NULL DEFAULT 0;
