// Package itemwords describes a license item for people. Portals, mails, commands and reports all take their words
// from here, on the operator's side and on the vendor's.
//
//   - sold.go: what was sold, such as "3 devices at a time" and "until 25 Dec 2027".
//   - gauge.go: how much is used, such as "3 of 3 in use, 2 waiting".
//   - status.go: how the item stands, as a badge, a color and a sentence.
//   - cover.go: what changes when other items serve the same requests.
//
// A license file does not name its model, so the words follow from the item's terms.
package itemwords
