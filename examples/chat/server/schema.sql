CREATE TABLE IF NOT EXISTS sessions (
  name text PRIMARY KEY,
  tag text NOT NULL,
  value text NOT NULL,
  unfinished boolean NOT NULL DEFAULT false,
  written_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX IF NOT EXISTS sessions_unfinished ON sessions (name) WHERE unfinished;
-- Ends timed-out queries that wait for a lock.
ALTER ROLE CURRENT_USER SET client_connection_check_interval = '1s';
