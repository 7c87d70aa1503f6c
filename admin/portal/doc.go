// Package portal is the web portal of an operator [OPS-1]: pages of HTML that are
// made on the server, with a little script where it helps.
//
// The portal holds no rule and no state of its own. It is a client of the admin
// API in the same process: every read and every change is a request to /api/v1
// that carries the browser's own session, see pages.API. So what an account may do, what
// is refused and what the audit says is decided in one place, and everything that
// the portal does, the API does [OPS-3].
//
// The caller makes a [Portal] with [New] and serves it behind the middleware of the API,
// see admin.Admin.Guarded. The frame, forms and components are in internal/web/pages,
// which other portals share; here are the operator's pages.
//
// # Pages
//
// A route of GET shows a page; a route of POST makes one change and sends the
// browser back to a page (303), so that reloading repeats nothing. A change that
// the API refuses shows the page again, with everything that was entered and
// the API's reason beside the field, see pages.Form. Scripts ask for the same pages and
// put a part of them in place: without scripts all of it works but live numbers,
// charts and dragging.
//
// Controls that a viewer (read scope) may not use are hidden, and so are license keys.
// The API refuses them in any case.
//
// # Addresses
//
// All addresses in pages are relative to the portal's root, which pages name by
// their own depth (<base href="../">). So the portal works below any path of a
// reverse proxy, without being told which.
package portal
