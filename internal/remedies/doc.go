// Package remedies tests that the advice of each refusal works [ACT-2].
//
// A row of its table names a trouble and its remedies. For each remedy, the test starts real servers and
//
//  1. takes the row's steps, and sees that its attempt is refused;
//  2. finds the advice in the refusal's text, or in the manual;
//  3. follows the advice with the real commands and the Go SDK;
//  4. repeats the attempt, and sees the application work.
//
// The rows are grouped by their reader: devices_test.go, operators_test.go and hosted_test.go. Every error code and
// every cause of package protocol needs a row. To see the texts of one:
//
//	go test ./internal/remedies -v -run TestRemedies/a_cap
package remedies
