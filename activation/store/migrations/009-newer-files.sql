-- Licenses of which a host has a file that this server does not know, as after its restore from a backup.
CREATE TABLE newer_files (
  license TEXT NOT NULL,
  host TEXT NOT NULL REFERENCES hosts (name) ON DELETE CASCADE,
  PRIMARY KEY (license, host)
) WITHOUT ROWID;

-- A license that its host has lost is signed again without taking from the signer's stock. That mark has a new name.
UPDATE entitlements SET doc = json_set(doc, '$.hosting.reserved', json('true'))
  WHERE waiting IS NOT NULL AND doc ->> '$.hosting.lost';
