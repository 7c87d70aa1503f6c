// Package sdkspec is the one source of what the three SDK cores must do and say alike: times (package timing) and
// sentences (package sentences). The Go SDK imports them. Java and TypeScript get them as source files, which this
// package's test writes:
//
//	go test ./internal/sdkspec -update
//
// The test also fails if a core does not use one of the names. The texts of refusals are in client/errors.go.
// Another test compares the calls and options of every SDK with docs/reference/sdks.md.
package sdkspec
