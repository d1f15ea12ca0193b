-- Upgrades the tables of the example that came with raftbank 0.5.0. The old code keeps working.
BEGIN;
ALTER TABLE outbox ADD COLUMN terms jsonb;
CREATE TABLE mirror.lost (LIKE mirror.payments, parts jsonb NOT NULL);
CREATE INDEX ON mirror.lost (key);
COMMIT;
