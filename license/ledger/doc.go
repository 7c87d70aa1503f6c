// Package ledger lets a vendor check a server's counts. It has a tree of closed minutes,
// and the usage statements that are taken from it. It is pure.
//
// # The tree
//
// The server closes every minute in which something was counted, as a leaf of a Merkle tree
// (RFC 6962): the journal entry, the hash over all grants, and the totals of the items that
// were used. Leaves are only ever added. The tree is a part of the server's state, see
// muster/engine; this package says what a leaf is ([Minute]) and proves things of the tree
// ([Tree]).
//
// # A statement
//
// A [Statement] is a text that the operator exports and sends to the vendor. In order:
//
//  1. The server closes a minute with the totals of all items, and fills in a Statement.
//  2. [Statement.Sign] writes it as text, signed with the server's key.
//  3. The vendor's side reads it with [Parse]. It checks that the text is as it was signed,
//     that the key is the one that the server's UUID stands for, and that the totals are those
//     of the tree's last leaf.
//  4. [Statement.Since] compares it with the last statement that the vendor has: whether the
//     tree only grew, and no count went down. [Statement.Notes] lists its other findings.
//
// # What it shows, and what it can't
//
// What a vendor has seen once can't be changed any more: a server that was put back to an
// older copy, or whose ledger was written again, can't prove that its tree goes on from the one
// before. What happened since the last statement is witnessed by devices, which remember the
// newest minute that they have seen [LEDG-3]. An operator who changes the program can hold
// back usage before it is counted; no ledger shows that.
//
// # Words
//
//   - minute: a leaf of the tree.
//   - head: how many minutes there are, and the tree's root hash.
//   - rewind: the server was put back to an older copy of its data, and a device knew more.
package ledger
