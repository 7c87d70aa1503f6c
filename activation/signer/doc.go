// Package signer signs license files for the activation server, waivers for its hosts, and nothing else.
//
// It takes an [Entitlement] and the UUIDs of servers, never a text that somebody else
// made: it signs only licenses of this vendor, checked term by term. Each signature
// is written to a chained log, in the same transaction as the file, with the requester, the recipient and
// the hash of the file. So a signature that left the process is in the log, and a revision is signed once.
//
// The caller
//
//  1. makes a [Signer], and on a new server stores a key with [Signer.Install],
//  2. opens the key with [Signer.Unlock]: until then the signer is locked, and
//  3. calls [Signer.Sign] as part of a change.
//
// More signatures than the owner allows in an hour stop the signer until somebody has
// looked and calls [Resume]: whoever got hold of a token can't empty the stock unseen.
// Paid device licenses count apart from all other signatures, see [Stock].
//
// The private key is stored sealed with a passphrase, or stays in a PKCS#11 token: see
// [OpenToken].
package signer
