-- The database that release 0.6.0 made from the log in old_texts.c.
BEGIN TRANSACTION;
CREATE TABLE account (
	name		TEXT PRIMARY KEY,
	role		INTEGER NOT NULL CHECK (role BETWEEN 1 AND 3),
	full_name	TEXT NOT NULL,
	who		TEXT NOT NULL,
	at_ms		INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE accuracy (
	class		INTEGER PRIMARY KEY,
	hits		INTEGER NOT NULL,
	misses		INTEGER NOT NULL,
	averted		INTEGER NOT NULL,
	voids		INTEGER NOT NULL,
	unforeseen	INTEGER NOT NULL,
	lead_ms		INTEGER NOT NULL,
	hits_milli	INTEGER NOT NULL,
	misses_milli	INTEGER NOT NULL,
	unforeseen_milli INTEGER NOT NULL,
	brier_milli_ppm	INTEGER NOT NULL
) STRICT;
CREATE TABLE alias (
	name		TEXT PRIMARY KEY,
	models		TEXT NOT NULL,
	queue_limit	INTEGER NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE approval (
	plan		INTEGER NOT NULL,
	who		TEXT NOT NULL,
	hash		TEXT NOT NULL,
	at_ms		INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL,
	note		TEXT NOT NULL,
	PRIMARY KEY (plan, who)
) STRICT, WITHOUT ROWID;
INSERT INTO "approval" VALUES(64002,'drover/n1','07270a910e3c7cf8d515da355f4d6cad454d00e1533e2674668d9fbdfae9e6a5',604864002,604864002,'benchmark');
CREATE TABLE arm (
	class		INTEGER NOT NULL,
	strategy	INTEGER NOT NULL,
	a0_milli	INTEGER NOT NULL,
	b0_milli	INTEGER NOT NULL,
	a_milli		INTEGER NOT NULL,
	b_milli		INTEGER NOT NULL,
	tried		INTEGER NOT NULL,
	helped		INTEGER NOT NULL,
	worse		INTEGER NOT NULL,
	duration_ms	INTEGER NOT NULL,
	cost_slot_s	INTEGER NOT NULL,
	last_ms		INTEGER NOT NULL,
	PRIMARY KEY (class, strategy)
) STRICT, WITHOUT ROWID;
CREATE TABLE audit (				-- append only, hash chained
	id		INTEGER NOT NULL,
	n		INTEGER NOT NULL,
	term		INTEGER NOT NULL,
	at_ms		INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL,
	actor		TEXT NOT NULL,
	role		INTEGER NOT NULL,
	via		INTEGER NOT NULL,
	origin		TEXT NOT NULL,
	verb		TEXT NOT NULL,
	object		TEXT NOT NULL,
	reply		INTEGER NOT NULL,	-- 3000 and above: refused
	have		INTEGER NOT NULL,
	need		INTEGER NOT NULL,
	old		TEXT NOT NULL,
	new		TEXT NOT NULL,
	note		TEXT NOT NULL,
	request		TEXT NOT NULL,
	hash		TEXT NOT NULL CHECK (length(hash) = 64),
	PRIMARY KEY (id, n)
) STRICT, WITHOUT ROWID;
INSERT INTO "audit" VALUES(64000,0,1,604864000,604864000,'drover/n1',4,3,'','fault.seen','fault/64000',1000,0,0,'','suspected: disk.full of n1: 3 % free; not mended: no garbage','','r64000','92f0263548048940d5226cc4d3063d598be677b784512701327ecfc4e1bdfd7e');
INSERT INTO "audit" VALUES(64001,0,1,604864001,604864001,'drover/n1',4,3,'','prediction.made','prediction/64001',1000,0,0,'','pending: predicted.disk.full of n1, 80 %: unproven: full in 9 s (5 s to never): 80 % likely','','r64001','b36844195e40a7726148233eca7e1587f3548f1d907126698abb59a0a8a20dbb');
INSERT INTO "audit" VALUES(64002,0,1,604864002,604864002,'drover/n1',4,3,'','bench','plan/64002',1000,0,0,'','approved: bench of n1/a','benchmark','r64002','0d824083586743db44954a0657deb1564b9577a1be57850da29f0eddc413206c');
INSERT INTO "audit" VALUES(64003,0,1,604864003,604864003,'drover/n1',4,3,'','plan.start','plan/64002',1000,0,0,'approved','running: bench of n1/a','','r64003','9b6e0a7d7e6451973bf8e095c6259372aaf42f7049e27a011cf985f318f23b0d');
INSERT INTO "audit" VALUES(64004,0,1,604864004,604864004,'drover/n1',4,3,'','step.dispatch','plan/64002.0',1000,0,0,'ready','dispatched: model.bench of n1/a tiny peer','','r64004','e7019ffff4abc912df2046a64c574d78577763548dea0713b3f7084f136302c2');
INSERT INTO "audit" VALUES(64005,0,1,604864005,604864005,'drover/n1',4,3,'','step.begin','plan/64002.0',1000,0,0,'dispatched','running: model.bench of n1/a tiny peer','','r64005','4c84db3c3128d128c1505bda436b20140089a1c5e25798ddf093d720f7809208');
INSERT INTO "audit" VALUES(64006,0,1,604864006,604864006,'drover/n1',4,3,'','step.result','plan/64002.0',1000,0,0,'running','done: model.bench of n1/a tiny peer: first token 12.50 ms +-1.25%, prompt 900.00 tok/s +-0.00%, generation 41.07 tok/s +-3.10%, output correct','','r64006','637fa22ee118667f4647b769ac119cfb142a51739ce8085a574904d4d61547ff');
INSERT INTO "audit" VALUES(64007,0,1,604864007,604864007,'drover/n1',4,3,'','plan.rollback','plan/64002',1000,0,0,'running','rolled-back: bench of n1/a: withdrawn: it is busy','withdrawn: it is busy','r64007','92705d15c8bd03eea5eb62c4ff1cd2b7474f8c3bbc575482ea25f4624b593b1a');
INSERT INTO "audit" VALUES(64007,1,1,604864007,604864007,'drover/n1',4,3,'','plan.rollback','plan/64002.1',1000,0,0,'ready','cancelled: rollout.check of n1/a 7%','withdrawn: it is busy','r64007','6920f23dd01400b2ddb0531cdd648079a5086af5600f95672c6c0896b07a12c8');
INSERT INTO "audit" VALUES(64008,0,1,604864008,604864008,'drover/n1',4,3,'','node.state','node/n1',1000,0,0,'unknown','suspect','no contact for 3.2 s','r64008','8ec1d177c401d3e17d506fe3ca4201f12cad188d2a635a34e58658bdb67cbc2b');
INSERT INTO "audit" VALUES(64009,0,1,604864009,604864009,'drover/n1',4,3,'','node.state','node/n1',1000,0,0,'suspect','suspect','cut off: unreachable from n2 only','r64009','3edbd9497cabca8f4cee840309060f88ba29b079d6900cd59e61e981778358ea');
INSERT INTO "audit" VALUES(64010,0,1,604864010,604864010,'drover/n1',4,3,'','node.state','node/n1',1000,0,0,'suspect','down','suspended while idle; Wake-on-LAN address 0a:0b','r64010','b76bcf25f55543219796ee33264bd635e887268777b67ae19e26da4aa50d0620');
INSERT INTO "audit" VALUES(64011,0,1,604864011,604864011,'drover/n1',4,3,'','notice.sent','fault/64000',1000,0,0,'','night: open P9 as major','','r64011','81e14996661e05e5c3a36b4ae576f136f78bb900b8ccdfff9346fa58f7265c10');
CREATE TABLE audit_gap (id INTEGER PRIMARY KEY, hash TEXT NOT NULL) STRICT;
INSERT INTO "audit_gap" VALUES(2,'b0f0defe4f9ee173a628538b5eaafc04f767f3015fec15eb01f73cbdac1b13bd');
CREATE TABLE bar (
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
CREATE TABLE cluster (
	name		TEXT PRIMARY KEY,
	who		TEXT NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE curb (
	target		TEXT PRIMARY KEY NOT NULL,
	quarantined	INTEGER NOT NULL,
	limit_ppm	INTEGER NOT NULL
	    CHECK (limit_ppm BETWEEN 0 AND 1000000),
	since_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE fault (
	id		INTEGER PRIMARY KEY,
	class		INTEGER NOT NULL,
	target		TEXT NOT NULL,
	device		TEXT NOT NULL,
	node		TEXT NOT NULL,
	state		INTEGER NOT NULL CHECK (state BETWEEN 1 AND 10),
	severity	INTEGER NOT NULL CHECK (severity BETWEEN 0 AND 4),
	confidence_ppm	INTEGER NOT NULL
	    CHECK (confidence_ppm BETWEEN 0 AND 1000000),
	revision	INTEGER NOT NULL,
	flaps		INTEGER NOT NULL,
	first_ms	INTEGER NOT NULL,
	first_wall_ms	INTEGER NOT NULL,
	since_ms	INTEGER NOT NULL,
	open_ms		INTEGER NOT NULL,
	last_ms		INTEGER NOT NULL,
	end_ms		INTEGER NOT NULL,
	end_wall_ms	INTEGER NOT NULL,
	measured_milli	INTEGER NOT NULL,
	threshold_milli	INTEGER NOT NULL,
	acknowledged_by	TEXT NOT NULL,
	text		TEXT NOT NULL
) STRICT;
INSERT INTO "fault" VALUES(64000,9,'n1','','n1',1,3,9,1,0,604864000,604864000,604864000,0,604864000,0,0,0,0,'','3 % free; not mended: no garbage');
CREATE TABLE flap (
	class		INTEGER NOT NULL,
	target		TEXT NOT NULL,
	device		TEXT NOT NULL,
	penalty		INTEGER NOT NULL,
	at_ms		INTEGER NOT NULL,
	suppressed	INTEGER NOT NULL,
	PRIMARY KEY (class, target, device)
) STRICT, WITHOUT ROWID;
CREATE TABLE hold (				-- always ends
	id		INTEGER PRIMARY KEY,
	kind		INTEGER NOT NULL CHECK (kind BETWEEN 0 AND 3),
	scope		TEXT NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL CHECK (length(reason) >= 3),
	from_ms		INTEGER NOT NULL,
	from_wall_ms	INTEGER NOT NULL,
	until_ms	INTEGER NOT NULL CHECK (until_ms > from_ms)
) STRICT;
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
, tokens_per_day INTEGER NOT NULL DEFAULT 0, tokens_per_month INTEGER NOT NULL DEFAULT 0, hosted INTEGER NOT NULL DEFAULT 0, old_hash TEXT NOT NULL DEFAULT '', old_expires_ms INTEGER NOT NULL DEFAULT 0) STRICT, WITHOUT ROWID;
CREATE TABLE lock (
	resource	TEXT PRIMARY KEY NOT NULL,
	plan		INTEGER NOT NULL,
	since_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE meta (
	one		INTEGER PRIMARY KEY CHECK (one = 1),
	applied_index	INTEGER NOT NULL,
	applied_term	INTEGER NOT NULL,
	cluster_ms	INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL,
	feature_level	INTEGER NOT NULL,
	serving_index	INTEGER NOT NULL,
	log_base	INTEGER NOT NULL,
	log_base_ms	INTEGER NOT NULL,
	chain		BLOB NOT NULL CHECK (length(chain) = 32),
	audit_hash	BLOB NOT NULL CHECK (length(audit_hash) = 32),
	sum		BLOB NOT NULL CHECK (length(sum) = 32)
) STRICT;
INSERT INTO "meta" VALUES(1,64011,1,604864011,604864011,18,0,0,0,X'DCBAB6BC40596A78EB60F6A5A006551705940BEBAEAC70B9ED42AA175C86219D',X'81E14996661E05E5C3A36B4AE576F136F78BB900B8CCDFFF9346FA58F7265C10',X'EE61BE8D17F8FE3588F48BC96A5487CFEFE31905FDF5DDA286F86F57E8844D16');
CREATE TABLE meta_copy(
  one INT,
  applied_index INT,
  applied_term INT,
  cluster_ms INT,
  wall_ms INT,
  feature_level INT,
  serving_index INT,
  log_base INT,
  log_base_ms INT,
  chain,
  audit_hash,
  sum
);
INSERT INTO "meta_copy" VALUES(1,64011,1,604864011,604864011,18,0,0,0,X'DCBAB6BC40596A78EB60F6A5A006551705940BEBAEAC70B9ED42AA175C86219D',X'81E14996661E05E5C3A36B4AE576F136F78BB900B8CCDFFF9346FA58F7265C10',X'EE61BE8D17F8FE3588F48BC96A5487CFEFE31905FDF5DDA286F86F57E8844D16');
CREATE TABLE "node" (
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
, agentless INTEGER NOT NULL DEFAULT 0, intermittent INTEGER NOT NULL DEFAULT 0) STRICT, WITHOUT ROWID;
INSERT INTO "node" VALUES('n1','','0.6.0',0,3,'suspended while idle; Wake-on-LAN address 0a:0b',604864010,2,0,0,'','',0,0,0,0,0,0,0,0,'',0,0,0);
CREATE TABLE note (
	id		INTEGER PRIMARY KEY,
	object		TEXT NOT NULL,
	who		TEXT NOT NULL,
	text		TEXT NOT NULL CHECK (text <> ''),
	at_ms		INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT;
CREATE TABLE pace (
	axis		TEXT NOT NULL,
	value		TEXT NOT NULL,
	width		INTEGER NOT NULL CHECK (width >= 1),
	backoff_ms	INTEGER NOT NULL,
	ready_ms	INTEGER NOT NULL,
	failures	INTEGER NOT NULL,
	PRIMARY KEY (axis, value)
) STRICT, WITHOUT ROWID;
CREATE TABLE pin (
	node		TEXT PRIMARY KEY,
	key		TEXT NOT NULL CHECK (length(key) = 64),
	former		TEXT NOT NULL CHECK (length(former) IN (0, 64))
) STRICT, WITHOUT ROWID;
CREATE TABLE placement (
	model		TEXT PRIMARY KEY,
	least		INTEGER NOT NULL CHECK (least >= 0),
	most		INTEGER NOT NULL CHECK (most >= least),
	labels		TEXT NOT NULL,
	idle_ms		INTEGER NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	wall_ms		INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE plan (
	id		INTEGER PRIMARY KEY,
	fault		INTEGER NOT NULL,
	revision	INTEGER NOT NULL,
	class		INTEGER NOT NULL,
	target		TEXT NOT NULL,
	device		TEXT NOT NULL,
	node		TEXT NOT NULL,
	strategy	INTEGER NOT NULL,
	state		INTEGER NOT NULL CHECK (state BETWEEN 1 AND 11),
	verdict		INTEGER NOT NULL CHECK (verdict BETWEEN 0 AND 4),
	mode		INTEGER NOT NULL CHECK (mode BETWEEN 0 AND 3),
	risk		INTEGER NOT NULL CHECK (risk BETWEEN 0 AND 100),
	cost_slot_s	INTEGER NOT NULL,
	gain_slot_s	INTEGER NOT NULL,
	priority_milli	INTEGER NOT NULL,
	blocked_by	INTEGER NOT NULL,
	blocked_have	INTEGER NOT NULL,
	blocked_need	INTEGER NOT NULL,
	successor	INTEGER NOT NULL,
	kept		INTEGER NOT NULL,
	hash		TEXT NOT NULL,
	policy		TEXT NOT NULL,
	proposer	TEXT NOT NULL,
	reason		TEXT NOT NULL,
	why		TEXT NOT NULL,
	decided_by	TEXT NOT NULL,
	end_reason	TEXT NOT NULL,
	proposed_ms	INTEGER NOT NULL,
	proposed_wall_ms INTEGER NOT NULL,
	decide_by_ms	INTEGER NOT NULL,
	veto_until_ms	INTEGER NOT NULL,
	decided_ms	INTEGER NOT NULL,
	start_ms	INTEGER NOT NULL,
	acted_ms	INTEGER NOT NULL,
	end_ms		INTEGER NOT NULL,
	end_wall_ms	INTEGER NOT NULL
) STRICT;
INSERT INTO "plan" VALUES(64002,64002,0,0,'n1/a','','n1',22,8,0,2,100,0,0,0,0,0,0,0,0,'07270a910e3c7cf8d515da355f4d6cad454d00e1533e2674668d9fbdfae9e6a5','','drover/n1','benchmark','{"series":{"rest":["n1/b","n1/c"],"model":"tiny","version":"","tolerance":7}}','drover/n1','withdrawn: it is busy',604864002,604864002,605764002,0,604864002,604864003,0,604864007,604864007);
CREATE TABLE prediction (
	id		INTEGER PRIMARY KEY,
	class		INTEGER NOT NULL,
	target		TEXT NOT NULL,
	device		TEXT NOT NULL,
	node		TEXT NOT NULL,
	outcome		INTEGER NOT NULL CHECK (outcome BETWEEN 1 AND 5),
	probability_ppm	INTEGER NOT NULL
	    CHECK (probability_ppm BETWEEN 0 AND 1000000),
	latest_ppm	INTEGER NOT NULL
	    CHECK (latest_ppm BETWEEN 0 AND 1000000),
	horizon_ms	INTEGER NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL,
	settled_ms	INTEGER NOT NULL,
	settled_wall_ms	INTEGER NOT NULL,
	text		TEXT NOT NULL
) STRICT;
INSERT INTO "prediction" VALUES(64001,18,'n1','','n1',1,800000,800000,3600000,604864001,604864001,0,0,'unproven: full in 9 s (5 s to never): 80 % likely');
CREATE TABLE request (				-- first results
	caller		TEXT NOT NULL,
	id		TEXT NOT NULL,
	entry_index	INTEGER NOT NULL,
	at_ms		INTEGER NOT NULL,
	asked		TEXT NOT NULL,
	reply		INTEGER NOT NULL,
	have		INTEGER NOT NULL,
	need		INTEGER NOT NULL,
	subject		TEXT NOT NULL,
	PRIMARY KEY (caller, id)
) STRICT, WITHOUT ROWID;
INSERT INTO "request" VALUES('drover/n1','r64000',64000,604864000,'2c3468b3ac40397fc2f30edd6895d7b4',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64001',64001,604864001,'71b94da6b6ad62fecd39a69abeed294d',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64002',64002,604864002,'bc2c372fb38170c42c1e3efe38250e3c',1002,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64003',64003,604864003,'b38e897cadcad89094fd055bf2f98b72',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64004',64004,604864004,'b81e81dfa60dae9a9c53cad9774edee0',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64005',64005,604864005,'fc1c003c29ddf64c772483d1b17a98de',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64006',64006,604864006,'49784668d971ed0e0b826f366158b534',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64007',64007,604864007,'9585487fd6951b73e5d6c86dbd3ccd26',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64008',64008,604864008,'880020b53891428ec3effd1637976b41',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64009',64009,604864009,'7b41f64fc1c3d4a6210781fdfb17e0ff',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64010',64010,604864010,'56e857b5b069547217073896b5410a92',1000,0,0,'');
INSERT INTO "request" VALUES('drover/n1','r64011',64011,604864011,'96a5e5c09a9a104c1de0fa38c7948448',1000,0,0,'');
CREATE TABLE setting (
	name		TEXT PRIMARY KEY,
	value		TEXT NOT NULL,
	who		TEXT NOT NULL,
	reason		TEXT NOT NULL,
	at_ms		INTEGER NOT NULL,
	wall_ms		INTEGER NOT NULL,
	revision	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE step (
	plan		INTEGER NOT NULL,
	n		INTEGER NOT NULL CHECK (n BETWEEN 0 AND 31),
	phase		INTEGER NOT NULL,
	operation	INTEGER NOT NULL,
	node		TEXT NOT NULL,
	target		TEXT NOT NULL,
	argument	TEXT NOT NULL,
	after		INTEGER NOT NULL,
	undo_of		INTEGER NOT NULL,
	timeout_ms	INTEGER NOT NULL,
	tries		INTEGER NOT NULL,
	state		INTEGER NOT NULL CHECK (state BETWEEN 1 AND 8),
	attempt		INTEGER NOT NULL,
	token		INTEGER NOT NULL,
	deadline_ms	INTEGER NOT NULL,
	begin_ms	INTEGER NOT NULL,
	end_ms		INTEGER NOT NULL,
	code		INTEGER NOT NULL,
	result		TEXT NOT NULL,
	PRIMARY KEY (plan, n)
) STRICT, WITHOUT ROWID;
INSERT INTO "step" VALUES(64002,0,5,27,'n1','n1/a','tiny peer',0,0,9000,0,5,1,64004,0,604864005,604864006,0,'first token 12.50 ms +-1.25%, prompt 900.00 tok/s +-0.00%, generation 41.07 tok/s +-3.10%, output correct');
INSERT INTO "step" VALUES(64002,1,5,30,'n1','n1/a','7%',1,0,9000,1,8,0,0,0,0,0,0,'');
CREATE TABLE token (				-- hashes only
	id		TEXT PRIMARY KEY,
	account		TEXT NOT NULL REFERENCES account(name),
	hash		TEXT NOT NULL CHECK (length(hash) = 64),
	who		TEXT NOT NULL,
	made_ms		INTEGER NOT NULL,
	made_wall_ms	INTEGER NOT NULL,
	expires_ms	INTEGER NOT NULL,
	expires_wall_ms	INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX token_account ON token(account);
CREATE TRIGGER audit_is_never_updated BEFORE UPDATE ON audit
BEGIN SELECT RAISE(ABORT, 'audit is append-only'); END;
CREATE UNIQUE INDEX fault_live ON fault(class, target, device)
    WHERE state <> 7;
CREATE UNIQUE INDEX prediction_open ON prediction(class, target, device)
    WHERE outcome = 1;
CREATE UNIQUE INDEX plan_live ON plan(fault) WHERE state <= 5;
CREATE TRIGGER meta_is_copied AFTER UPDATE ON meta
BEGIN
	UPDATE meta_copy SET applied_index = NEW.applied_index,
		applied_term = NEW.applied_term, cluster_ms = NEW.cluster_ms,
		wall_ms = NEW.wall_ms, feature_level = NEW.feature_level,
		serving_index = NEW.serving_index, log_base = NEW.log_base,
		log_base_ms = NEW.log_base_ms, chain = NEW.chain,
		audit_hash = NEW.audit_hash, sum = NEW.sum;
END;
CREATE TRIGGER audit_is_never_deleted BEFORE DELETE ON audit WHEN OLD.id NOT IN (SELECT id FROM audit_gap) BEGIN SELECT RAISE(ABORT, 'audit is append-only'); END;
COMMIT;
PRAGMA user_version = 11;
