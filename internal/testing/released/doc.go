// Package released tests two promises. What users stored with any release opens whole. Programs that follow the user
// docs of 1.3.0 keep working.
//
// testdata has a folder for each release. testdata/releases.txt names the commit whose programs wrote it; a version
// with a plus sign is a commit between two releases. A release has those of these fixtures that it could write:
//
//	backup.tar.zst, cluster.tar.zst  backups of a server and of a cluster, with calls.json and cluster-calls.json
//	directory.tar.gz, node.tar.gz    their data directories, after every charge way and most functions were used
//	vendor.backup                    a backup of the activation server, with vendor-calls.json
//	shop.tar.gz                      its directory, with templates and sales
//	license.lic, vendor.pub          a license with an item of every charge way
//	keys.tar.gz                      signing keys, with and without a passphrase
//	licenses.tar.gz                  license files with various terms; licenses.json says what they mean
//	spool, home.tar.gz, java.tar.gz  directories of applications with unsent usage: a chosen one, a default one, Java's
//	settings.json, commands.json     settings of the server, and command lines with their output
//	messages.json, surface           from 1.3.0 on: messages of devices, and the names in commands, APIs and SDKs
//	accepted                         what was changed on purpose since then, with the reason
//
// An archive that ends in .tar.gz also has the time of its recording, and the answers of that time. The tests run the
// programs with a clock that shows that time. They build only one earlier commit, that of the last release.
//
// "make keep" records a release, with the functions whose names begin with "record". It adds a folder, and never changes
// one. These fixtures have more than it writes:
//
//	0.3.0-pre2/java.tar.gz              is from the native library, which kept the files of that Java SDK
//	0.3.0-pre2/shop-after-0.3.0.tar.gz  was upgraded and used by 0.3.0
//	shop.tar.gz of 0.3.0 to 1.3.0       has a sale with the serverVersion 0.2.0
//	1.0.0/buyer.tar.gz                  has an activation server and its host, whose stored port was changed to 0
//
// gonames_test.go lists the Go names that have to stay. "make conformance-released" tests the last release's SDKs.
package released
