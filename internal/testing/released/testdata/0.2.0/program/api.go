package main

import (
	"time"

	"muster/client"
	"muster/license"
)

// What else programs did with the packages of 0.2.0. It has to build.

func extend(f *license.File, item string, quota uint64, expiry int64, revoked bool) (*license.File, error) {
	change := license.Change{Items: []license.ItemChange{{ID: item, Quota: &quota, Expiry: &expiry, Revoked: &revoked}}}
	return license.Revise(f, change, time.Now().Unix())
}

func sign(f *license.File, key license.PrivateKey) ([]byte, error) { return f.Sign(key) }

func heard(s client.State) time.Time { return time.UnixMilli(int64(s.Clock)) }

var _, _, _ = extend, sign, heard
