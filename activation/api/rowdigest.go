package api

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"muster/internal/input"
)

// rowDigest stands for the cells that tell two rows with equal terms apart. Without an order number, any cell may be
// what identifies the sale. With one, unused cells don't count: a later export may show the order in another state.
func rowDigest(row *input.Row) string {
	if row.Text("order") != "" {
		return digestOf(row.Text("note"), strings.ToLower(row.Text(forColumn)))
	}
	return wholeRowDigest(row)
}

// wholeRowDigest stands for all cells beside a row's terms, whatever the titles and the order of their columns.
func wholeRowDigest(row *input.Row) string {
	unused := row.Unused()
	slices.Sort(unused)
	contacts := customerIn(row, "customer").contactsKey()
	return digestOf(append(unused, row.Text("note"), strings.ToLower(row.Text(forColumn)), contacts)...)
}

func digestOf(cells ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(cells, "\x00")))
	return hex.EncodeToString(sum[:16])
}
