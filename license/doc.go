// Package license is what a vendor signs and what everybody else checks: license files, the certificate that a device
// gets of them, Merkle trees, server identities and license-key strings.
//
// The chain of trust runs downwards, and every link is checked with nothing but the vendor's public key [CLI-2]:
//
//	vendor key ── signs ──> license file      (text signature, for people and servers: Parse)
//	          └── signs ──> certificate root  (Merkle root, for devices: Certificate.Verify)
//	certificate ── names ──> server UUID      (a hash of the server's keys: ServerIdentity.UUID)
//	server key ── signs ──> batch root ──> grant
//
// A vendor calls GenerateKey once, then Draft, Activate and File.Sign for each license, as the example
// shows. Revise makes the next revision of a license.
//
// A server calls Parse and then CheckImport; nothing of a file is to be used before both have succeeded [FILE-1].
//
// What mail and editors do to the text of a license file or a key file is undone before it is read: encodings, line ends,
// blanks, line breaks, quoting, and text around the file (repair.go, rebuild.go). Nothing is weakened by that: the text
// that was signed has to come out of it, to the byte, and is what counts from then on. Everything else is strict. A
// field that this version does not know is refused, since it would be a signed term that is not enforced.
//
// The package is pure: it opens no file, reads no clock, and takes randomness as an argument.
//
// # Files
//
//   - file.go, status.go, item.go, itemcheck.go, fields.go: a license file and its items, their grammar and their checks
//   - chargeway.go, period.go, values.go, offline.go: the terms that have rules of their own
//   - termtable.go, extends.go: each term in words, and what a revision takes away
//   - sign.go, parse.go, text.go, vendorkey.go, enclosed.go: making and reading signed files, and the vendor's keys
//   - decoding.go, repair.go, rebuild.go: undoing what mail and editors did to a text
//   - certificate.go, terms.go, merkle.go, grant.go, binary.go: what a device verifies, and its binary forms
//   - devicecode.go, devicelicense.go, peek.go: licenses for machines without a server
//   - identity.go, licensekey.go, word.go: the UUIDs of servers and clients, and license keys
package license
