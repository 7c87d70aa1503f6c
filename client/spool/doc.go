// Package spool is the client with a memory on disk: what an application counts
// is kept until the server has acknowledged it, and counts exactly once, through
// kill -9 and power cuts, with several processes on one device [CLI-3].
//
//	app, err := spool.Start(licenseKey, vendorKey, "Reader") // checks in, renews, sends
//	defer app.Close()
//	...
//	if app.Valid() { scan() }
//	err = app.Add("QR", 1) // on disk when it returns
//
// An application that wants to decide each step calls [Open], [Spool.CheckIn], [Spool.Run] and
// [Spool.Send] instead. examples/scanner decides each step.
//
// # Why a folder for each process
//
// Each process works in a folder of its own, which it locks: its own stream
// [CLI-9], its own grant, its own usage. Nothing in a folder is shared, so
// processes need no agreement, and only the work of one process has to be
// right. The other way, one stream for all and one process that sends
// for the others, needs usage to be handed from process to process exactly once, a
// new sender whenever the old one dies, and everybody else to follow its grant. It
// would save streams. The server gives 8 live ones to a client UUID; with more processes
// they take turns to talk to it. A process that starts takes a free folder before it
// makes one, so there are as many as ever ran at once. A folder whose process is
// gone is adopted: the sending process takes its lock and sends its contents, in its
// stream. The seat belongs to the client UUID and is one for all.
//
// The server remembers 32 streams of a client UUID. So 24 processes have a folder of their own.
// Any number of further ones share 4 folders: each takes one for the moment of a change and leaves its
// usage there, for any process to send [SDK-4].
//
// Where the license limits unreported usage, all processes count in one shared folder: the server sets uses
// aside for its stream, and so for the device [SCAN-4].
//
// # Files
//
//	lock              held while a process looks for a folder
//	waiting           there while a process waits for that lock, see lock.go; a shared folder has one too
//	device            the client UUID, if the application does not give one [CLI-4],
//	                  and digests of the facts of its machines; device-copy has the same
//	secret-…          a copy of the device key
//	turn              held while a process talks to the server, where they are more than 8, for a first check-in
//	                  and for a release
//	1/ … 24/          folders, and 25/ … 28/ those that are shared
//	  lock            held while a process has the folder; the folder itself is locked too
//	  sending         held while a process sends from a shared folder, whose lock is free meanwhile
//	  state           client.State, and how many sheets were taken
//	  sheet-7         usage: at most 64 lines of one item
//	borrowed-…        the newest borrowed grant of an application, for its other processes
//	ended-…           which grants a release or a revision has ended, and which uses have borrowed
//	running-…         held by a process without a folder while it has a grant
//	activation-…      an activation code with its license key; beside the directory, if that is a default one
//	entered-…         a pasted license key, or the portal of the code that was entered last; beside activation-…
//	hard-bound        the hard-bound UUID that the directory goes on with, where the machine has several
//	uses              under a device license: what was used of it, and the latest time; uses-copy has the same
//	away-…            when a run last waited in vain for the server, see package patience
//	patience-…        how long later runs wait then, on a slow line
//	key-…, inherited  in a default directory: its license key, and the device of another project, see projects.go
//	on-…              there, held by a program with a floating or server seat, see claim.go
//	seat-1/, bound-…/ there, the same as the directory for other machines of a network home, see identity.go
//	java/             the states of the Java SDK, see java.go
//	damaged/          what was set aside
//	user-…/           the same for a user, without device, activation-… and hard-bound
//	machine-1/ …      the same for other machines, to which the directory was copied
//
// A file is replaced as a whole: written beside, synced, renamed, the directory
// synced. It is there or it is not, there are no torn ends to tell from damage.
// Each ends with the CRC-32C of all before it. Adding rewrites the newest sheet, at
// most 4 KiB. An append-only file would save one of the two syncs, but its torn end
// looks like a flipped bit in its last record, and dropping that record as torn could send a report
// again under another number.
//
// # Why once
//
// The state holds the report under way with its number, tag and lines, and the
// number of the newest sheet that was taken. Both are in one file, so a sheet
// becomes a report in one step, before anything is sent: from then on the sheet is obsolete, and the report
// is sent as it is until it is answered. Sheets are taken in order, and their numbers are not used again.
//
// A file that is damaged is set aside and reported, see [Spool.Damaged]. Without its
// state a folder does not say which of its sheets were sent: all of it is set
// aside. So damage can lose usage, which is reported, but never counts it twice.
//
// A running process writes its folder back when the directory is deleted, see restore.go.
//
// A spool does not belong into backups: what was not sent yet when the backup was
// made would be sent again after it is restored.
//
// The directory has to be on a local file system, or in a network home whose machines share their locks.
// Locks are those of flock, on Windows LockFileEx; other systems get an error from Open.
package spool
