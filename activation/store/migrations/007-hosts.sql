-- The vendor's own license servers, see muster/activation/hosts.
CREATE TABLE hosts (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  doc TEXT NOT NULL CHECK (json_valid(doc)),
  name TEXT NOT NULL GENERATED ALWAYS AS (doc ->> '$.name') STORED UNIQUE,
  server TEXT NOT NULL GENERATED ALWAYS AS (doc ->> '$.server') STORED UNIQUE
);

-- The host of a hosted entitlement, '' until it has one, and since when that host lacks a change.
ALTER TABLE entitlements ADD COLUMN host TEXT GENERATED ALWAYS AS (doc ->> '$.hosting.host') VIRTUAL;
ALTER TABLE entitlements ADD COLUMN waiting INTEGER GENERATED ALWAYS AS (doc ->> '$.hosting.waiting') VIRTUAL;
CREATE INDEX entitlements_by_host ON entitlements (host) WHERE host IS NOT NULL;
CREATE INDEX entitlements_waiting ON entitlements (host, waiting) WHERE waiting IS NOT NULL;
