// Package api is the HTTP API of the vendor's activation server [VEND-1]. The rules of a sale are in package sale,
// the imports in package tables, and the deliveries to hosts in package hostsync.
//
// There are two handlers. [Server.Staff] is for the vendor's people and programs, with
// accounts and tokens of package access. [Server.Customers] is for customers, who come with
// an activation code. Both are tables of routes: a file for each resource, its routes on top.
// A route's handler is made by view (one read of the store), change (one transaction), or
// package rest.
//
// # Changes
//
// A route that changes something runs in one transaction, with its entry in the audit, its
// signature, and the events that it tells: all of it is durable before the answer leaves,
// or none of it happened. A request with an Idempotency-Key gets the same answer when it
// is sent again, so an order that is sent twice is one entitlement [VEND-7].
package api
