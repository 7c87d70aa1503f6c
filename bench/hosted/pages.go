package hosted

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"time"

	"muster/activation/api"
)

// htmlEvery is the part of the buyers who also open their page as a browser does. It is no multiple of the number of
// models, so each model is among them.
const htmlEvery = 23

// comparePages compares the counts of all buyers with their pages.
func (r *Run) comparePages(ctx context.Context) error {
	began, buyers := time.Now(), slices.Clone(r.buyers)
	// Floating seats last only minutes, so they come first.
	slices.SortStableFunc(buyers, func(a, b *buyer) int {
		return seatDays[a.model.ChargeWay] - seatDays[b.model.ChargeWay]
	})
	if err := forEach(ctx, buyers, (*buyer).comparePage); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "day %d: all %d pages show what the buyers counted (%.1f s)\n",
		r.today, len(buyers), time.Since(began).Seconds())
	return nil
}

func (b *buyer) used() uint64 {
	if b.metered() {
		return b.scans
	}
	return uint64(len(b.holders()))
}

func (b *buyer) comparePage(ctx context.Context) error {
	var use api.HostedUse
	if err := b.call(ctx, http.MethodGet, "licenses/"+b.license+"/use", nil, &use); err != nil {
		return err
	}
	var shown, held []string
	item := use.Items[0]
	if item.Seats != nil {
		for _, h := range item.Seats.Holders {
			shown = append(shown, h.Device.String())
		}
	}
	for _, d := range b.holders() {
		held = append(held, d.state.UUID.String())
	}
	slices.Sort(shown)
	slices.Sort(held)
	if item.Used != b.used() || item.Quota != b.quota() || !slices.Equal(shown, held) {
		return fmt.Errorf("the page shows %d of %d, with the devices %v; the buyer counted %d of %d, with %v",
			item.Used, item.Quota, shown, b.used(), b.quota(), held)
	}
	b.run.count("pages compared through the API")
	if b.number%htmlEvery != 0 {
		return nil
	}
	return b.compareHTML(ctx)
}

// compareHTML follows the link of the buyer's mail.
func (b *buyer) compareHTML(ctx context.Context) error {
	jar, _ := cookiejar.New(nil) // it has no error
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, b.run.vendor.Portal+"c/"+b.code, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Client{Jar: jar}).Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	want := fmt.Sprintf("<strong>%d</strong> of %d ", b.used(), b.quota())
	switch { // these pages have no counts
	case b.refunded():
		want = "The vendor has revoked the license"
	case b.run.today >= b.end():
		want = " ended on "
	}
	if !strings.Contains(strings.ReplaceAll(string(page), ",", ""), want) {
		return fmt.Errorf("the page lacks %q: %s", want, page)
	}
	b.run.count("pages compared as HTML")
	return nil
}
