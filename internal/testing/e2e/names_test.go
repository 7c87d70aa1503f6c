package e2e

import (
	"net/http"
	"testing"

	"muster/cmd/muster/program"
	"muster/license"
)

// Commands take the names that the portal shows.
func TestCommandsTakeNames(t *testing.T) {
	c := newCLI(t)
	named := func(id, name string) []license.Field {
		return item(id, "device-yearly", "5", license.Field{Name: "Description", Value: name})
	}
	file := c.licenseFile("1001", "2001", 1,
		named("a", "PhotoFix Pro"), named("b", "CAD/CAM"), named("c", "Viewer"), named("d", "Viewer"))
	c.send(http.MethodPost, "license-files", "text/plain", file, nil)

	c.ok([]string{"key", "PhotoFix Pro"}, "muster1") // the project has the name of the first item
	c.ok([]string{"item", "show", "photofix pro"}, "1001/a", "0 of 5 devices in use;")
	c.ok(words("item seats CAD/CAM"), "held")
	c.ok(words("item list"), "CAD/CAM: 0 of 5 devices in use")
	c.ok([]string{"project", "create", "--name", "Lab", "--items", "CAD/CAM,PhotoFix Pro"}, "1001/b", "1001/a")
	c.ok([]string{"project", "edit", "Lab", "--cap", "PhotoFix Pro=2", "--cap", "CAD/CAM=1"}, "cap 2", "cap 1")
	c.ok([]string{"project", "edit", "Lab", "--cap", "PhotoFix Pro=3", "--cap", "CAD/CAM=4"}, "cap 3", "cap 4")
	c.fails(program.ExitFailed, "several items have the name \"Viewer\", such as 1001/c and 1001/d", "item", "show", "Viewer")
	c.fails(program.ExitFailed, "no item \"Paint\"", "item", "show", "Paint")

	second := c.licenseFile("1002", "2002", 1, named("a", "PhotoFix Pro"))
	c.send(http.MethodPost, "license-files", "text/plain", second, nil)
	c.ok(words("project list"), "PhotoFix Pro (1002)")

	c.ok([]string{"report", "company", "Northwind Ltd"}, "Northwind Ltd")
	c.ok(words("report --period term --by-project"), "Northwind Ltd", "PhotoFix Pro: 0 of 5 devices in use")
}
