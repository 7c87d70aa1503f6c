// Package lint has the tests that check the repository itself: which package imports which, the links and
// rules of the manual, the manifests for deployment, and the names of files. They start no server.
package lint
