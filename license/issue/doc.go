// Package issue is how a vendor issues licenses: drafts, trials, revisions, the
// keys that sign them, and what a license file says. Package license knows what a
// license file is and which steps its life allows; this package adds what issuing
// one needs: descriptions, defaults, and the check that a file is the vendor's own.
//
// Values go in, values and texts come out. The package opens no file, reads no
// clock and prints nothing, so that a command line and a server can both use it.
// The moment of an operation is an argument, in unix seconds.
//
// # The life of a license
//
// The caller makes each step with an unsigned *license.File and signs the result:
//
//  1. [NewKeyPair] makes the vendor's signing key, once; [NewSigner] takes it.
//  2. [ParseDescription] or [Single] describes a license; [Draft] makes it, or
//     [Trial] makes a trial. A [Model], such as floating, fills in its terms.
//  3. license.Activate binds it to the servers whose UUIDs the customer sent.
//  4. [Revise] and license.ExtendTrial make the next revision.
//
// [Signer.Sign] gives the text of a step's result. [Signer.Open] reads such a text
// again for the step after it.
//
// # Errors
//
// A mistake in a description or a revision is a [*Fault], and one in the terms of
// a license a *license.Error; both name the field as the license text does. An
// error may join several of them, one per line, so that all mistakes show at once.
package issue
