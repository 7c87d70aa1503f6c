// Package e2e has the tests that need the whole program: they start it in the process or as
// a child, on free ports and in a temporary directory, and use it as operators, devices,
// browsers and Prometheus do. Some hold the documentation against it.
package e2e
