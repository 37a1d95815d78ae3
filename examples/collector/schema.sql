CREATE TABLE readings (
  device text,
  line integer,
  sensor text NOT NULL,
  watt_hours integer NOT NULL,
  PRIMARY KEY (device, line)
);
-- Ends a query whose client has timed out. Otherwise retries would pile up behind a lock, and use up the connections.
-- It is a setting of the role, since PgBouncer rejects clients that send such settings when they connect.
ALTER ROLE CURRENT_USER SET client_connection_check_interval = '1s';
