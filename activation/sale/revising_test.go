package sale

import "testing"

func TestChangesListEachTermThatDiffers(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "bundle", "terms": {"Edition": "Lite"}`)
	for _, c := range []struct{ change, want string }{
		{`"items": [{"ItemId": "ocr", "Quota": 6000}]`, "[ocr Quota: 6000 instead of 5000]"},
		{`"items": [{"ItemId": "ocr", "Versions": "3"}]`, "[ocr Versions: 3]"},
		{`"terms": {"Edition": ""}`, "[app Edition: no longer Lite ocr Edition: no longer Lite]"},
		{`"template": "monthly", "articles": 2`, "[ocr Revoked: true]"},
	} {
		s.want(c.change, spaced(do(s, s.amending(e), c.change).Changes), c.want)
	}
}

func TestChangeAsALineOfAMail(t *testing.T) {
	for want, change := range map[string]TermChange{
		"Reader, Valid until: 28 Feb 2027 instead of 31 Jan 2027": {"Reader", "Expiry", "2027-01-31", "2027-02-28"},
		"Quantity: 5 instead of 2":                                {"", "Quota", "2", "5"},
	} {
		if got := change.InWords().Line(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
