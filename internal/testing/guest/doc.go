// Package guest tests the manual's procedures in virtual machines: the Debian package under a real systemd, and the
// image in a real Docker. It has only tests, behind the build tag "guest". "make guest" runs them; see
// docs/internals/RELEASING.md.
//
// In testdata, image.sh builds a machine's disk. files.sh and dockerfiles.sh build what each kind of machine gets, and
// procedures.sh and containers.sh run inside.
package guest
