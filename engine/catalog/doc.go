// Package catalog is what is licensed: license files, their items, projects, and the
// few settings that belong to them. It is pure: no clock, no socket, no file.
//
// A [Catalog] is an immutable snapshot. Readers take it without a lock and ask it who
// may have what: [Catalog.Admit] resolves a handshake, [Project.Permits] checks a check-in against
// an item's terms, Validation against the operator's lists.
//
// An [Edit] is the next catalog in the making. What operators do are its methods,
// called in the decider. Each method
//
//  1. checks everything, by the current catalog;
//  2. puts objects ([Objects]): small readable JSON, written to the journal as a
//     whole;
//  3. gets them back through [Edit.Apply], which changes what follows from them and
//     nothing else. A start and a replay of the journal come the same way.
//
// [Edit.Current] then shows a new catalog that shares with the one before what did not
// change. So an edit's cost depends only on what it touches. Slow work, such
// as verifying a license file, is done before: see [Catalog.ParseLicense].
//
// An edit can't be taken back. Several edits of projects that must succeed together are made in an [Edit.Draft], whose
// [Edit.Revisions] are then stored.
//
// The words: a license file has items; an item has terms, which its file says, and
// an ordinal, which is its number on this server for ever; a project opens items in
// a usage order; a share is a project's part of an item's quota.
package catalog
