package api

import (
	"strings"
	"testing"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

func TestLinks(t *testing.T) {
	b := newBed(t)
	for _, bad := range []string{
		"javascript:alert(1)", "example.com", "https://", "https://a:b@example.com", "https://example.com/a b", "mailto:",
		"https://example.com/" + strings.Repeat("x", linkMax),
	} {
		b.refused(b.staff, localToken, "PATCH", "links", Links{Shop: bad}, "invalid")
	}
	b.call("PATCH", "links", Links{Shop: " https://example.com/shop ", Support: "mailto:help@example.com"}, 200, nil)
	var got Links
	b.call("PATCH", "links", `{"support": ""}`, 200, &got)
	if want := (Links{Shop: "https://example.com/shop"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestReminderLinksToTheShop(t *testing.T) {
	b := newBed(t)
	event := outbox.Event{Type: outbox.Expiring, License: b.sold("200001", "").License}
	b.call("PATCH", "links", Links{Shop: "https://example.com/?a&b"}, 200, nil)
	var letter *outbound.Letter
	err := b.Store.Read(t.Context(), func(tx *store.Tx) (err error) {
		letter, err = b.letter(tx, &event, "")
		return err
	})
	if err != nil || !strings.Contains(letter.HTML, `<a href="https://example.com/?a&amp;b">`) {
		t.Errorf("got %+v, %v; want a link to the shop", letter, err)
	}
}
