CREATE TABLE readings (
  device text,
  line integer,
  sensor text NOT NULL,
  watt_hours integer NOT NULL,
  PRIMARY KEY (device, line)
);
