-- Order and article identify a sale.
CREATE INDEX entitlements_by_order ON entitlements (doc ->> '$.order') WHERE doc ->> '$.order' IS NOT NULL;

-- A license can change its article, and gets its former id back if a restore had lost it.
CREATE TRIGGER entitlement_renamed AFTER UPDATE ON entitlements
WHEN old.doc ->> '$.template' IS NOT new.doc ->> '$.template' OR old.license <> new.license BEGIN
  INSERT OR REPLACE INTO entitlement_search (rowid, words) SELECT id, words FROM entitlement_words WHERE id = new.id;
END;

-- A trial that is bought counts as a sale, on the day it was made.
CREATE TRIGGER purchase_counted AFTER UPDATE ON entitlements
WHEN old.doc ->> '$.trial' IS NOT NULL AND new.doc ->> '$.trial' IS NULL AND old.state <> 'draft' BEGIN
  INSERT INTO daily_sales VALUES (coalesce(new.doc ->> '$.created', 0) / 86400, 'sold', 1)
    ON CONFLICT (day, kind) DO UPDATE SET n = n + 1;
END;

-- All monthly subscriptions expire soon. Reminders and the first page skip them without reading them.
CREATE INDEX entitlements_to_renew ON entitlements (state, expires) WHERE doc ->> '$.recurring' IS NULL;

-- The few licenses with mail addresses of their own, and with more than one code.
CREATE INDEX entitlements_with_contacts ON entitlements (doc -> '$.contacts') WHERE doc -> '$.contacts' IS NOT NULL;
CREATE INDEX entitlements_with_codes ON entitlements (doc -> '$.otherCodes') WHERE doc -> '$.otherCodes' IS NOT NULL;

-- What the host knows of the sale, see sale.Receipt.
ALTER TABLE newer_files ADD COLUMN receipt TEXT;
CREATE INDEX newer_files_by_sale ON newer_files (receipt ->> '$.sale');
