// Package pages is what our web portals share: the frame with its
// navigation, forms, small components, the script and the style sheets.
//
// A portal
//
//  1. makes a [Site] of its name, its navigation and its templates, once,
//  2. adds the assets to its routes with [Site.AddTo] and sends [Policy] with every
//     page,
//  3. makes a [Request] for each HTTP request, and names the caller in it,
//  4. runs its handler in [Request.Once], asks its API through an [API], with the browser's own session, and
//  5. answers with [Request.Show], after a change with [Request.Done], and to an
//     error with [Request.Fail].
//
// # Pages
//
// A page is a template "content" in a file of the portal's own; it gets a [Page].
// It is shown in the frame, or without navigation for visitors who are not logged in. The
// package has the pages that every portal needs: a problem, "one moment" while the
// server starts, and the one that asks again when a link came from elsewhere.
//
// # Forms
//
// A form is sent to a route of POST that makes one change and leads to a page (303),
// so that reloading repeats nothing. When the change is refused, [Request.Refuse]
// keeps the form's values and the reason; the page is shown again, and [Form.Field]
// puts the reason beside the field that it is about. Secrets do not come back.
//
// Each form gets a random id, by which [Request.Once] knows a repeat. A page that asks to confirm something names its
// facts with [Request.Previews], and its form makes the change through [Request.Confirm].
//
// # Addresses
//
// All addresses in pages are relative to the portal's root, which pages name by
// their own depth (<base href="../">). So a portal works below any path of a reverse
// proxy, without being told which. The addresses of assets hold a hash of them all,
// so that browsers may keep them for ever.
//
// # Components
//
// Templates call field, cell, problem, pager, copy and state, see frame/parts, and
// the functions in text.go. The script is controlled by data- attributes, see
// assets/app.js; pages work without it.
package pages
