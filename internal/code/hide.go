package code

import "regexp"

// pagePath is what follows the portal's address in that of a buyer's page.
var pagePath = regexp.MustCompile(`/c/[0-9A-Z]{5}(?:-[0-9A-Z]{5}){4}`)

// Hide replaces the address of a buyer's page by that of the portal, for a log: the page's address has the code.
func Hide(text string) string { return pagePath.ReplaceAllString(text, "") }
