-- The trials that visitors have started by themselves, see sale.VisitorTrial.
CREATE INDEX entitlements_by_mailbox ON entitlements (doc ->> '$.visitor.mailbox') WHERE doc ->> '$.visitor.mailbox' IS NOT NULL;

-- The requests for a trial in the last day. Source and mailbox are digests.
CREATE TABLE trial_requests (
  at INTEGER NOT NULL,
  template TEXT NOT NULL,
  source TEXT NOT NULL,
  mailbox TEXT NOT NULL
) STRICT;
