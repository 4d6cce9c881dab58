-- The checksums in the meta row protect all other rows, but nothing protects
-- the meta row itself, so we keep a copy.  The trigger is stored in the file,
-- so older releases update the copy too.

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
