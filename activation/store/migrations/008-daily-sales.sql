-- Sales and activations of each day, for the charts of the first page: reading all entitlements would take longer than
-- the page. A day is Unix seconds divided by 86400. A draft counts once it is handed out, on the day it was made.
CREATE TABLE daily_sales (
  day INTEGER NOT NULL,
  kind TEXT NOT NULL, -- sold, trial or activated
  n INTEGER NOT NULL,
  PRIMARY KEY (day, kind)
) WITHOUT ROWID;

INSERT INTO daily_sales
  SELECT coalesce(doc ->> '$.created', 0) / 86400, iif(doc ->> '$.trial' IS NULL, 'sold', 'trial'), count(*)
  FROM entitlements WHERE state <> 'draft' GROUP BY 1, 2;
INSERT INTO daily_sales
  SELECT coalesce(doc ->> '$.activated', 0) / 86400, 'activated', count(*)
  FROM entitlements WHERE revision > 0 GROUP BY 1;

CREATE TRIGGER sale_counted AFTER INSERT ON entitlements WHEN new.state <> 'draft' BEGIN
  INSERT INTO daily_sales
    VALUES (coalesce(new.doc ->> '$.created', 0) / 86400, iif(new.doc ->> '$.trial' IS NULL, 'sold', 'trial'), 1)
    ON CONFLICT (day, kind) DO UPDATE SET n = n + 1;
END;
CREATE TRIGGER draft_counted AFTER UPDATE ON entitlements WHEN old.state = 'draft' AND new.state = 'active' BEGIN
  INSERT INTO daily_sales
    VALUES (coalesce(new.doc ->> '$.created', 0) / 86400, iif(new.doc ->> '$.trial' IS NULL, 'sold', 'trial'), 1)
    ON CONFLICT (day, kind) DO UPDATE SET n = n + 1;
END;
CREATE TRIGGER activation_counted AFTER UPDATE ON entitlements WHEN old.revision = 0 AND new.revision > 0 BEGIN
  INSERT INTO daily_sales VALUES (coalesce(new.doc ->> '$.activated', 0) / 86400, 'activated', 1)
    ON CONFLICT (day, kind) DO UPDATE SET n = n + 1;
END;
