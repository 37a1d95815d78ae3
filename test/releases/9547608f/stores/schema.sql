CREATE TABLE sessions (name text PRIMARY KEY, tag text NOT NULL, value text NOT NULL);
