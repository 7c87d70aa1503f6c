// Package released holds what was released to two promises: programs, scripts, settings,
// license files, devices and API clients that worked with a release keep working, and data
// that it stored opens whole.
//
// testdata has a folder for each release. The programs of that release made it:
//
//	license.lic, vendor.pub  a license with an item of every charge way
//	backup.tar.zst           the server's data
//	spool                    an application's directory with usage that was not sent
//	program                  that application, and what else is written against the Go packages
//	messages.json            what devices and server said
//	calls.json               API calls and their answers
//	commands.json            command lines and what they gave
//	cluster.tar.zst          the data of a cluster's node
//	vendor.backup            the data of the vendor's activation server
//	settings.json            settings of the server
//	surface                  what programs and SDKs offer, by name, and what the APIs require; the Go packages for apidiff
//
// licenses.txt says what license files of each release's tools mean on the servers of each release, and why a few
// mean something else today than on their own server.
//
// The tests restore the data, start today's server with the settings of the release and say
// and ask the same again. For that, today's programs are built with a clock that shows the time of the recording.
// "make keep" adds a release. Anything that a release had and that was
// removed on purpose is listed in the file "accepted" of its surface.
package released
