package width

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"time"

	"muster/internal/remote"
	"muster/license"
)

// question is a call of the API, or a page of the portal.
type question struct {
	topic        topic
	method, path string
}

var pages = []string{
	"/", "/items", "/items?show=all&sort=expiry&search=Reader", "/items/L0/main", "/items/L1/main",
	"/items/L1/main/seats", "/items/L3/main", "/items/import", "/items/vendors",
	"/projects", "/projects/PROJECT", "/projects/PROJECT?tab=items", "/projects/PROJECT?tab=access",
	"/projects/PROJECT?tab=settings",
	"/devices", "/devices?state=held", "/devices?state=refused", "/devices?search=zz", "/device-tabs",
	"/devices/DEVICE", "/devices/DEVICE/reject-use", "/device-licenses",
	"/statistics", "/statistics?days=all", "/statistics?measure=devices", "/statistics?measure=concurrency",
	"/statistics?measure=denials", "/statistics?measure=authorizations", "/statistics/day", "/report", "/statements",
	"/alerts", "/audit", "/search?q=L1", "/cluster", "/security", "/help",
	"/settings", "/settings/accounts", "/settings/addresses", "/settings/backup", "/settings/portal",
}

func questions() []question {
	list := []question{{report, "GET", "/api/v1/report?period=MONTH"}, {alertCheck, "POST", "/api/v1/alerts/check"}}
	for _, path := range pages {
		list = append(list, question{page, "GET", path})
	}
	return append(list, question{other, "POST", "/api/v1/statements"}, question{other, "GET", "/metrics"})
}

// operator is an admin who is logged in to the portal.
type operator struct {
	api     *remote.Client
	browser http.Client
	names   *strings.Replacer // fills in the words in capitals of a question's path
}

// logIn makes an account and logs in. Pages of one project or device show those of d.
func logIn(ctx context.Context, api *remote.Client, d *device) (*operator, error) {
	month := time.Now().Add(-15 * day).Format("2006-01")
	o := &operator{api: api}
	o.names = strings.NewReplacer("PROJECT", d.project.ID, "DEVICE", license.UUID(d.last.UUID).String(), "MONTH", month)
	o.api.WaitFor(0)
	o.browser.Jar, _ = cookiejar.New(nil) // it never fails
	account := map[string]string{"role": "admin", "password": rand.Text()}
	if err := api.Call(ctx, http.MethodPut, remote.Path("accounts", "bench"), account, nil); err != nil {
		return nil, err
	}
	form := url.Values{"name": {"bench"}, "password": {account["password"]}}
	return o, readPage(o.browser.PostForm(api.Base+"/login", form))
}

func (o *operator) ask(ctx context.Context, q question) error {
	path := o.names.Replace(q.path)
	if q.topic != page {
		return o.api.Call(ctx, q.method, path, nil, nil)
	}
	r, err := http.NewRequestWithContext(ctx, q.method, o.api.Base+path, nil)
	if err != nil {
		return err
	}
	return readPage(o.browser.Do(r))
}

func readPage(answer *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK || answer.Request.URL.Path == "/login" {
		return fmt.Errorf("the portal answered %s at %s", answer.Status, answer.Request.URL)
	}
	_, err = io.Copy(io.Discard, answer.Body)
	return err
}
