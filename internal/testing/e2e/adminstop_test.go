package e2e

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/proof"
)

// However many connections are held open, whoever watches the server is answered, on
// the admin port and on that of metrics, which has nothing else of the API.
func TestIdleConnectionsKeepNobodyOut(t *testing.T) {
	w := newWorld(t)
	w.stop()
	w.config.Metrics = "127.0.0.1:0"
	w.start()
	client := &http.Client{Timeout: 20 * time.Second}
	for _, url := range []string{w.p.Plane.URL, w.p.Plane.MetricsURL} {
		for range 300 {
			c, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
		}
		for path, status := range map[string]int{"/healthz": 200, "/readyz": 200, "/metrics": 401, "/api/v1/items": map[bool]int{true: 401, false: 404}[url == w.p.Plane.URL]} {
			answer, err := client.Get(url + path)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
			if answer.StatusCode != status {
				t.Errorf("%s%s: %d, want %d", url, path, answer.StatusCode, status)
			}
		}
	}
}

// TestStopWithOpenConnections stops a server to whose admin port somebody is
// connected: idle connections are not waited for, and one in the middle of a
// request is cut off in the end. Neither is a failure.
func TestStopWithOpenConnections(t *testing.T) {
	proof.Slow(t)
	for name, says := range map[string]string{
		"browser's spare connection": "",
		"request that never ends":    "POST /api/v1/session HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: 99\r\nExpect: 100-continue\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c, err := net.Dial("tcp", strings.TrimPrefix(w.p.Plane.URL, "http://"))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, err := c.Write([]byte(says)); err != nil {
				t.Fatal(err)
			}
			if says != "" { // the server says that it waits for the rest
				c.SetReadDeadline(time.Now().Add(10 * time.Second)) // only ends a failure
				if answer, err := bufio.NewReader(c).ReadString('\n'); err != nil || !strings.Contains(answer, "100 Continue") {
					t.Fatalf("%q, %v", answer, err)
				}
			}
			resp, err := http.Get(w.p.Plane.URL + "/healthz") // the server has accepted c, which was first
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			w.stop()
			if cut := strings.Contains(w.log.String(), "were cut off"); cut != (says != "") {
				t.Errorf("cut off a request: %v; the log:\n%s", cut, &w.log)
			}
		})
	}
}
