// Package hostsync keeps the vendor's hosts equal to what was sold [HOST-3]. All of its state is in the entitlements, and
// each step can be repeated. So a crash of either side needs no recovery of its own.
//
// placing.go gives a license its host, and keeper.go signs and delivers its files. watch.go compares the hosts with the
// entitlements. restore.go has the rules for hosts that are ahead of a restored backup.
package hostsync
