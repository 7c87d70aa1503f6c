-- A template stores the defaults that its sales get; see Defaults in muster/license/issue. Until format 5 they were part
-- of the program, so the format that the database comes from says which ones applied.
UPDATE templates SET doc = json_set(doc, '$.defaults', json((
  SELECT CASE
    WHEN user_version <= 2 THEN '[]'
    WHEN user_version <= 4 THEN '["free-cap-unless-offline-for", "trial-without-grace", "machine-bound"]'
    ELSE '["free-cap", "trial-without-grace"]'
  END FROM pragma_user_version
)));

-- Formats 3 and 4 also bound the items of new templates, and of sales without a template.
INSERT INTO settings (name, doc) SELECT 'binds-machines', 'true' FROM pragma_user_version WHERE user_version IN (3, 4);
