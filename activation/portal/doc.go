// Package portal is the portal of the vendor's staff: products, templates, customers, what
// they bought, and everything around it [VEND-1].
//
// Like the other portals it holds no rule and no state: it is a client of the staff's API
// in the same process, with the browser's own session. Make it with [New] and serve it
// after the checks of the API. Controls that a role may not use are hidden. The API
// refuses them in any case.
package portal
