// Package store keeps what the vendor's activation server knows, in one SQLite database.
//
// The caller opens a directory with [Open], which only one process can have, and works in
// transactions: [Store.Write] is durable when it returns nil, and nothing of it happened
// otherwise; [Store.Read] sees one state, while others write.
//
// # Objects
//
// A [Kind] is a table of objects. Each row has a number, which counts up, and the object
// as JSON. The columns that are searched are generated from the JSON, see migrations: so
// a field is stored in one place, and an index can't disagree with it. Rows are found by
// conditions in SQL.
//
// # Decisions
//
// SQLite with a write-ahead log and synchronous=FULL: each commit is one fsync, which the
// changes share that arrived during the one before. One connection writes, so that writers
// queue in Go and never meet SQLITE_BUSY.
//
// Migrations are numbered files, and PRAGMA user_version says how many were applied: a
// library would keep the same number in a table of its own.
package store
