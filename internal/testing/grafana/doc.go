// Package grafana checks the dashboards in deploy/grafana with Grafana's own library, which is generated from its
// schemas. It is a module of its own, so that muster does not depend on that library:
//
//	go test -C internal/testing/grafana -count=1
//
// The library checks names and types of fields, but few of their values.
// TestDashboards in internal/testing/e2e runs the queries.
package grafana
