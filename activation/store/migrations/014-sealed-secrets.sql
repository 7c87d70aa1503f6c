-- The mail password, and the address and secret of each webhook, move into the field "sealed", see sealsecrets.go.

-- Free pages keep their clear text until the next purge.
INSERT OR REPLACE INTO settings (name, doc)
  SELECT 'purge-due', 'true' WHERE EXISTS (SELECT 1 FROM audit UNION ALL SELECT 1 FROM webhooks);
