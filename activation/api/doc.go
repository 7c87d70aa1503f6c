// Package api is the HTTP API of the vendor's activation server, and its rules: what a
// customer bought, and how it is activated [VEND-1].
//
// There are two handlers. [Server.Staff] is for the vendor's people and programs, with
// accounts and tokens of package access. [Server.Customers] is for customers, who come with
// an activation code. Both are tables of routes: a file for each resource, its routes on top.
// A route's handler is made by view (one read of the store), change (one transaction), or
// package rest.
//
// # The life of an entitlement
//
// An entitlement is what a customer bought: license items, how many servers it may be
// activated for, and how often it may move. It is a draft, then active: from now on its
// code opens it. Each license file of it is a revision; what changes later makes the next
// one. It may be suspended (no activation meanwhile), revoked (the next revision tells the
// customer's server) and ended.
//
// # Hosted entitlements
//
// An entitlement is for the customer's servers, for single devices, or hosted. hosting.go has the state of a hosted one,
// hostplacing.go gives it a host, hostsync.go and hostwatch.go keep the hosts equal to it, and codekey.go and
// hosteduse.go serve its buyer. hostrestore.go has the rules for hosts that are ahead of a restored backup.
//
// # Changes
//
// A route that changes something runs in one transaction, with its entry in the audit, its
// signature, and the events that it tells: all of it is durable before the answer leaves,
// or none of it happened. A request with an Idempotency-Key gets the same answer when it
// is sent again, so an order that is sent twice is one entitlement [VEND-7].
package api
