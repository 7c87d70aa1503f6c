-- When a customer began to use a license: its activation, or for a hosted one its first device.
ALTER TABLE entitlements ADD COLUMN first_use INTEGER GENERATED ALWAYS AS (coalesce(
  doc ->> '$.hosting.firstDevice',
  iif(revision > 0 AND (host IS NULL OR doc ->> '$.hosting.moved'), coalesce(doc ->> '$.activated', 0), NULL)
)) VIRTUAL;
CREATE INDEX entitlements_unused ON entitlements (host, state) WHERE first_use IS NULL;

INSERT INTO daily_sales
  SELECT first_use / 86400, 'first use', count(*) FROM entitlements WHERE first_use IS NOT NULL GROUP BY 1;

CREATE TRIGGER first_use_counted AFTER UPDATE ON entitlements WHEN old.first_use IS NOT new.first_use BEGIN
  UPDATE daily_sales SET n = n - 1 WHERE kind = 'first use' AND day = old.first_use / 86400 AND n > 0;
  INSERT INTO daily_sales SELECT new.first_use / 86400, 'first use', 1 WHERE new.first_use IS NOT NULL
    ON CONFLICT (day, kind) DO UPDATE SET n = n + 1;
END;
