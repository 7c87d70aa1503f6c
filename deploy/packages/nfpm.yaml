# The .deb and .rpm of a server. build.sh sets the variables, and adds muster.yaml or muster-vendor.yaml.
name: "@NAME@"
platform: linux
arch: ${ARCH}
version: ${VERSION}
release: "1"
section: net
priority: optional
license: Apache-2.0
vendor: muster
maintainer: ${MAINTAINER}
umask: 0o022

overrides:
  deb:
    depends: [adduser]
    scripts: {postinstall: deb/postinst, preremove: deb/prerm, postremove: deb/postrm}
  rpm:
    depends: [(shadow-utils or shadow)] # SUSE's name is the second
    scripts: {preinstall: rpm/pre, postinstall: rpm/post, preremove: rpm/preun, postremove: rpm/postun}

deb:
  compression: xz
