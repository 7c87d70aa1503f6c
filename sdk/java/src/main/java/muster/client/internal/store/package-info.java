/**
 * What a device keeps on disk. Applications do not use this package; it may change in any version.
 *
 * <pre>
 * device             the client UUID and digests of the machine's facts, shared with the native SDKs
 * hard-bound         the hard-bound client UUID in use, where the machine has several; shared too
 * activation-…       an activation code with its license key; shared too, and beside a default directory
 * entered-…          a pasted license key, or the portal of the code that was entered last; likewise
 * 1/ … 28/           folders of the native SDKs, which earlier versions of this SDK used too
 * user-…/1/ …        the same for a user
 * java/lock          held while the device file is written, or files are written back, see Restorer
 * java/0123abcd…/    the state for a device or a user and one license server, or for device licenses
 *   copy-1, copy-2   the same bytes twice, see StateFile
 *   left-…           usage that a process counted while another one stood still with the lock
 *   running-…        locked by a program that runs, see Programs
 *   borrower-…       a use that has borrowed a seat
 * java/native-…/     a folder of a native SDK that was taken over to send its usage
 * counted-0123abcd…  an empty file: if the state of this name is blank, its counts of device licenses were lost
 * away-…             when a run last waited in vain for the server; shared, like the next two lines
 * key-…, inherited   in a default directory: its license key, and the device of another project, see Projects
 * seat-1/, bound-…/  there, the same for other machines of a network home, see Parts
 * claim-…            there, locked by a program with a floating or server seat
 * machine-1/ …       the same for other machines, to which the directory was copied
 * </pre>
 *
 * <p>All Java processes of a directory are one stream (PROTOCOL.md, section 7, "Several programs on one state").
 * They do not share the folders of the native SDKs, since Java can't take the kind of lock that those use.
 */
package muster.client.internal.store;
