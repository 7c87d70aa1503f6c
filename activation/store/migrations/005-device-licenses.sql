-- The register of device licenses, and the text of each: a register is read as a whole, a text seldom.
CREATE TABLE device_licenses (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  doc TEXT NOT NULL CHECK (json_valid(doc)),
  license TEXT NOT NULL GENERATED ALWAYS AS (doc ->> '$.license') STORED,
  serial INTEGER NOT NULL GENERATED ALWAYS AS (doc ->> '$.serial') STORED,
  UNIQUE (license, serial)
);
CREATE TABLE device_license_texts (
  id INTEGER PRIMARY KEY REFERENCES device_licenses (id),
  text TEXT NOT NULL
);
