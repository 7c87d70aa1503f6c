package main

import (
	"time"

	"muster/client"
	"muster/license"
)

// What else programs did with the packages. It has to build.

func extend(f *license.File, item, quota string) (*license.File, error) {
	change := license.Change{Items: []license.ItemChange{{ID: item, Fields: []license.Field{{Name: "Quota", Value: quota}}}}}
	return license.Revise(f, change, time.Now().Unix())
}

func heard(s client.State) time.Time { return time.UnixMilli(int64(max(s.Heard, s.Seen))) }

var _, _ = extend, heard
