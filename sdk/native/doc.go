// Package native is what the SDKs for C, C++, Python and C# have in common: the
// Go SDK behind numbers and plain values, so that a C interface can carry it.
//
//	id, err := native.Open(native.Options{Directory: dir, LicenseKey: key, VendorKey: vendor, Product: "Reader", Version: 3})
//	c, err := native.Find(id)
//	err = c.CheckIn(0)
//	err = c.Add("QR", 1)
//	err = native.Close(id, 5*time.Second)
//
// [Start] does the first steps in one call, and [Finish] sends for its clients at the end of the program.
//
// A client is named by a number that is never given twice: a call with one that was
// closed, or that never was, gets an error instead of another client. Every error is
// a [*Fault] with a stable [Code], and what a person can do next. Every call that
// talks to a server ends with its time-out, also when another call is in its way.
//
// Nothing here knows C. cmd/libmuster converts strings and structures, and holds what
// a host process needs: struct sizes, forks, signals.
package native
