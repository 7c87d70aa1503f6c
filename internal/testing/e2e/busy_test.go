package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/testing/proof"
)

// upload writes a body before it reads the answer, as Python's urllib does. It leaves out the last bytes.
func (a api) upload(t *testing.T, missing int) (net.Conn, error) {
	const sent = 40 << 20 // more than the sockets buffer
	c, err := net.Dial("tcp", strings.TrimPrefix(a.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	_, err = fmt.Fprintf(c, "POST /api/v1/cluster/uncounted HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n"+
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", a.token, sent+missing, make([]byte, sent))
	return c, err
}

// answerToUpload returns the body of the answer, or the error.
func (a api) answerToUpload(t *testing.T) string {
	c, err := a.upload(t, 0)
	if err != nil {
		return err.Error()
	}
	answer, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return err.Error()
	}
	body, _ := io.ReadAll(answer.Body)
	return string(body)
}

// An upload that is refused halfway gets its refusal instead of a broken connection. That holds for the leader's
// refusal, a follower's refusal, and the leader's refusal through a follower. [OPS-6]
func TestRefusedUploadGetsItsAnswer(t *testing.T) {
	proof.Long(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	var token struct{ Token string }
	in := map[string]string{"name": "uploads", "scope": "write"}
	if err := apiOf(t, cluster.Servers[0]).led(t.Context(), http.MethodPost, "tokens", in, &token); err != nil {
		t.Fatal(err)
	}
	var nodes []api
	for _, s := range cluster.Servers {
		node := api{s.URL, token.Token}
		proof.Eventually(t.Context(), func() bool { return node.call(t.Context(), "GET", "server", nil, nil) == nil })
		nodes = append(nodes, node)
	}
	if _, err := nodes[1].upload(t, 1); err != nil {
		t.Fatal(err)
	}
	for i, node := range nodes {
		if got := node.answerToUpload(t); !strings.Contains(got, "problem:busy") {
			t.Errorf("node %d: got %q, want the refusal busy", i, got)
		}
	}
}
