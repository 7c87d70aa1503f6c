// Package guest tests the Debian package and the manual's procedures under a real systemd, in a virtual machine.
// It has only tests, behind the build tag "guest". "make guest" runs them; see docs/internals/RELEASING.md.
//
// In testdata, image.sh builds the machine's disk, files.sh builds the packages that it gets, and procedures.sh
// runs inside it.
package guest
