// Package remedies tests that the advice of each refusal works [ACT-2].
//
// A row of its table names a trouble and its remedies. For each remedy, the test starts real servers and
//
//  1. takes the row's steps, and sees that its attempt is refused;
//  2. finds the advice in the refusal's text, or in the manual;
//  3. follows the advice with the real commands and the Go SDK;
//  4. repeats the attempt, and sees the application work.
//
// The rows are grouped by their reader: devices_test.go, operators_test.go and hosted_test.go; for the server itself,
// starts_test.go, problems_test.go and alarms_test.go. Every error code, cause, refusal to start and alarm needs a row.
//
// procedures_test.go runs the manual's procedures as they are printed. They and some rows need an installed service
// with its own user, and so Linux, root and sudo.
//
// To see the texts of a row:
//
//	go test ./internal/testing/remedies -v -run TestRemedies/a_cap
package remedies
