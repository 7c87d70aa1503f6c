package operator

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"muster/admin"
	"muster/internal/remote"
)

// A command that is interrupted ends.
func TestCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	c, err := program.Connect(t.Context(), remote.Flags{URL: "http://127.0.0.1:1", Token: "testdata/token"})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Send(ctx, http.MethodGet, "/", "", nil, nil); err == nil || !strings.Contains(err.Error(), "canceled") {
		t.Errorf("error %v", err)
	}
}

// A list that the API gives in pages is printed as a whole, with --json too.
func TestLongList(t *testing.T) { // [OPS-3]
	const projects = 2*apiPageRows + 3
	requests := 0
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		after, err := strconv.Atoi(r.URL.Query().Get("after"))
		if err != nil || r.URL.Query().Get("limit") != strconv.Itoa(apiPageRows) || r.URL.Path != "/api/v1/projects" {
			t.Errorf("request %s", r.URL)
		}
		var page admin.ProjectList
		for n := after + 1; n <= min(after+apiPageRows, projects); n++ {
			page.Projects = append(page.Projects, admin.Project{ID: fmt.Sprintf("2001-dock%d", n)})
		}
		if last := after + apiPageRows; last < projects {
			page.Next = uint32(last)
		}
		_ = json.NewEncoder(w).Encode(&page)
	}))
	defer s.Close()
	list := []string{"project", "list", "--url", s.URL, "--token", "testdata/token"}
	out, err := run(t, list...)
	if n := strings.Count(out, "2001-dock"); err != nil || n != projects || requests != 3 {
		t.Errorf("%d projects are listed with %d requests, %v", n, requests, err)
	}
	out, err = run(t, append(list, "--json")...)
	var all admin.ProjectList
	if err != nil || json.Unmarshal([]byte(out), &all) != nil || len(all.Projects) != projects || all.Next != 0 {
		t.Errorf("%d projects in JSON, next %d, %v", len(all.Projects), all.Next, err)
	}
}
