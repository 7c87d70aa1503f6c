/*
 * muster.h: license an application with a muster server, from C.
 *
 *     muster_client client;
 *     muster_error error = {.struct_size = sizeof error};
 *     if (muster_start_client(license_key, VENDOR_KEY, "Reader", NULL, &client, &error))
 *       return fail(error.text, error.remedy);
 *     ...
 *     muster_add(client, "QR", 1, &error); // on disk when it returns, counts once
 *
 * An application that wants to decide each step calls muster_open, muster_check_in, muster_start
 * and muster_close instead.
 *
 * RULES FOR ALL FUNCTIONS
 *
 * Results.   A function returns MUSTER_OK, which is 0, or the code of what is wrong. With
 *            it, the muster_error says what happened and what to do. You may pass NULL
 *            for it.
 * Ownership. The library keeps no pointer that you pass: free it when the call returns.
 *            It returns no memory that you have to free: it writes into structures of yours.
 * Structs.   Set struct_size to the size of the structure before each use. So a library
 *            of a later version serves an application that was built with this header.
 * Text.      UTF-8 that ends with a zero byte. NULL is the same as "" where a text may be
 *            left out. Texts that the library returns are cut to fit, between characters.
 * Threads.   Every function may be called from every thread at any time. muster_add,
 *            muster_valid and what reads never wait for the network.
 * Time-outs. In milliseconds, from 0 to 86400000 (a day). 0 is the default of 10 seconds,
 *            except for muster_close.
 * Forks.     In a child process after fork(), a client of the parent gives MUSTER_FORKED.
 *            Open a client in the child: that works, as often as you fork. (Not when the
 *            library is linked statically: there fork only to call exec.)
 * Signals.   The library takes none from you: your handlers run on your threads, whether you
 *            install them before or after it is loaded. Your threads run no Go code, so a
 *            runtime that stops threads by signals (Mono, Unity) can stop them anywhere.
 *            The exceptions are SIGCHLD, SIGPROF and SIGURG, which Go never blocks. Their
 *            handlers may run on a thread of the library: install them with SA_ONSTACK.
 * Unloading. dlclose() does nothing: the library stays until the process ends.
 * Exit.      A process may end without muster_close, also by a signal. Nothing is lost.
 */
#ifndef MUSTER_H
#define MUSTER_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(_WIN32) && defined(MUSTER_BUILD)
#define MUSTER_API __declspec(dllexport)
#elif defined(_WIN32) && !defined(MUSTER_STATIC)
#define MUSTER_API __declspec(dllimport)
#elif defined(__GNUC__)
#define MUSTER_API __attribute__((visibility("default")))
#else
#define MUSTER_API
#endif

/* The version of this interface. A library of another one does not fit this header. */
#define MUSTER_ABI_VERSION 1

/* muster_abi_version returns the library's MUSTER_ABI_VERSION. Compare it once, if you
 * load the library yourself. */
MUSTER_API uint32_t muster_abi_version(void);

/* muster_version returns the library's own version, such as "0.3.0". Do not free it. */
MUSTER_API const char *muster_version(void);

/* ---- Codes ---------------------------------------------------------------------- */

/* Codes below 100 are the library's own. Those from 100 on are the license server's
 * answers. Numbers never change their meaning; new ones may come. */
enum muster_code {
  MUSTER_OK = 0,

  /* A call that can't work. Correct the application. */
  MUSTER_NULL_ARGUMENT = 1, /* a pointer that is needed is NULL */
  MUSTER_STRUCT_SIZE = 2,   /* struct_size is not set, or of a later version of this header */
  MUSTER_NOT_UTF8 = 3,      /* a text is not UTF-8 */
  MUSTER_BAD_OPTION = 4,    /* an option is missing or not allowed */
  MUSTER_BAD_COUNT = 5,     /* a count that is not from 1 to 1073741824 */
  MUSTER_BAD_TIMEOUT = 6,   /* a time-out that is not from 0 to 86400000 ms */

  /* Keys */
  MUSTER_BAD_LICENSE_KEY = 10,    /* the license key has a typing error, or is none */
  MUSTER_NEWER_LICENSE_KEY = 11,  /* the license key needs a newer library */
  MUSTER_BAD_VENDOR_KEY = 12,     /* the vendor key is not the text of a .key.pub file */
  MUSTER_UNKNOWN_VENDOR_KEY = 13, /* the license is signed with another vendor key, such as
                                     one that replaced yours. Vendor keys do not expire */
  MUSTER_NOT_GENUINE = 14,        /* the server's grant does not verify */
  MUSTER_BAD_CODE = 15,           /* the activation code is missing, mistyped or unknown: ask the user for it */

  /* The directory */
  MUSTER_BAD_DIRECTORY = 20,      /* it can't be made, written to or locked */
  MUSTER_DISK_FAILED = 21,        /* writing failed, as on a full disk: nothing was counted or sent */
  MUSTER_SPOOL_FULL = 22,         /* too much usage waits: connect to the server */
  MUSTER_NEWER_FILES = 23,        /* the directory was written by a later version */
  MUSTER_TOO_MANY_PROCESSES = 24, /* another process holds the directory, or it is full */
  MUSTER_COPIED = 25,             /* it comes from another machine; see muster_options.copied */

  /* The client */
  MUSTER_CLOSED = 30, /* it was closed, or never opened */
  MUSTER_FORKED = 31, /* it belongs to the process that this one was forked from */

  /* The grant */
  MUSTER_NO_GRANT = 40,       /* nothing was granted yet: check in first */
  MUSTER_GRANT_OVER = 41,     /* the grant has ended: check in again */
  MUSTER_NO_SUCH_MODULE = 42, /* the grant does not have this module */
  MUSTER_CREDIT_USED = 43,    /* the license limits unreported usage: send the waiting counts */

  /* The connection */
  MUSTER_UNREACHABLE = 50,  /* no server answered in time; work goes on while the grant is valid */
  MUSTER_SERVER_BUSY = 51,  /* the server has no room for another connection now */
  MUSTER_SERVER_CLOCK = 52, /* the server's clock went back by more than a day */

  MUSTER_INTERNAL = 99, /* a fault of the library; please report it */

  /* Answers of the license server */
  MUSTER_NOT_SERVING = 100,         /* it starts, stops, or is a standby */
  MUSTER_NO_SUCH_PROJECT = 101,     /* the license key's project does not exist */
  MUSTER_WRONG_PASSWORD = 102,      /* the license key's password was changed */
  MUSTER_DOMAIN_MISMATCH = 103,     /* the domain is not licensed */
  MUSTER_NOTHING_FITS = 104,        /* no license of the project has these modules */
  MUSTER_BAD_PROJECT_ID = 105,      /* the license key's project id is malformed */
  MUSTER_PRODUCT_MISMATCH = 106,    /* no license for this product */
  MUSTER_VERSION_MISMATCH = 107,    /* not for this major version */
  MUSTER_DEPLOYMENT_MISMATCH = 108, /* not for this kind of deployment */
  MUSTER_EDITION_MISMATCH = 109,    /* not for this edition */
  MUSTER_EXPIRED = 111,             /* the license has expired */
  MUSTER_NOT_YET_EFFECTIVE = 112,   /* the license starts later */
  MUSTER_INVALID_ITEM = 113,        /* the license item is revoked, or not valid on this server */
  MUSTER_VALIDATION_MISMATCH = 114, /* the project does not allow this application */
  MUSTER_CHARGE_WAY_MISMATCH = 115, /* no license that is charged this way */
  MUSTER_LIMIT_EXCEEDED = 120,      /* the quota is used up */
  MUSTER_NO_DEFAULT_PROJECT = 121,  /* the license key's organization has no default project */
  MUSTER_PROJECT_OF_OTHER = 122,    /* the project belongs to another organization */
  MUSTER_NO_PROJECT_GIVEN = 123,    /* the license key names neither */
  MUSTER_REQUIREMENT_MISSING = 124, /* the license needs another one */
  MUSTER_UPDATES_ENDED = 125,       /* the application was released after the license's updates, or names no day */
  MUSTER_BORROW_NOT_LICENSED = 126, /* the license does not allow borrowing a seat */
  MUSTER_BORROW_TOO_LONG = 127,     /* the license does not allow borrowing for so long */
  MUSTER_MORE_THAN_QUOTA = 130,     /* more instances or tokens than the quota has */
  MUSTER_TOO_MANY_MACHINES = 131,   /* the user is on more machines than the license allows */
  MUSTER_CLONE = 151,               /* the directory was copied to another device */
  MUSTER_SEAT_FREED = 160,          /* the operator freed this device's seat: check in again */
  MUSTER_CLIENT_BLOCKED = 161,      /* the operator blocked this device */
  MUSTER_PROJECT_DISABLED = 162,    /* the operator disabled the project */
  MUSTER_BORROW_FORBIDDEN = 163,    /* the operator does not allow borrowing in the project */
  MUSTER_NOT_ALLOWED = 164          /* the user or device is not on the project's allow list */
};

/* muster_code_name returns a code's name without MUSTER_, such as "LIMIT_EXCEEDED", and
 * "UNKNOWN" for a code that the library does not know. Do not free it. */
MUSTER_API const char *muster_code_name(int32_t code);

/* What went wrong, for a person. */
typedef struct muster_error {
  uint32_t struct_size; /* sizeof(muster_error), set by you */
  int32_t code;         /* what the function returned */
  char item[128];       /* the license item that it is about, "LicenseId/ItemId", or "" */
  char text[1024];      /* what happened, in English */
  char remedy[256];     /* what the person can do next, in English */
} muster_error;

/* ---- A client ------------------------------------------------------------------- */

/* A client is a number. It is never 0, and no number is given twice in a process, so a
 * call with a client that was closed gives MUSTER_CLOSED and does no harm. */
typedef uint64_t muster_client;

/* What a client is opened with. Begin with = {.struct_size = sizeof options}: what you leave at 0 or NULL
 * is left out. Product, version, edition, deployment, modules and charge_way have to
 * match an item of the license. */
typedef struct muster_options {
  uint32_t struct_size;    /* sizeof(muster_options), set by you */
  uint32_t version;        /* the product's major version */
  const char *directory;   /* required: a directory on a local disk, for the grant and for usage that
                              is not sent yet. It is made if it is missing. Any number of processes of
                              the application share it. Keep it out of backups and disk images */
  const char *license_key; /* required: the string that the operator gives, or a device license; a setting */
  const char *vendor_key;  /* required: the text of the vendor's .key.pub file, built into the
                              application. Several such texts one after the other are fine, and so is
                              the one word that follows "PublicKey:" in the file */
  const char *product;     /* required */
  const char *edition;
  const char *deployment;  /* browser, mobile, server, desktop or embedded */
  const char *modules;     /* names with commas between: "QR, 1D" */
  const char *charge_way;  /* as in the license, such as "scan"; left out: any */
  const char *validation;  /* an application id for projects that ask for one; default: the process name */
  const char *client_uuid; /* "hard-bound": from this machine's ids, the same after a new installation;
                              or a UUID of yours; left out: a random one, kept in the directory */
  uint32_t instances;      /* instances that this device runs, for licenses by instance */
  uint32_t copied;         /* what to do when the directory comes from another machine.
                              0: go on as that device, right after a move; 1: fail with MUSTER_COPIED;
                              2: become a new device with a seat of its own */
  const char *label;       /* what people call this device, such as its host name: at most 100 bytes, on one
                              line. It can be personal data, so it goes only to a server whose operator has
                              allowed that. Left out: none, and one that was sent before is taken away */
  uint32_t no_label;       /* for muster_start_client. 1: do not send the host name in the place of a label */
  uint32_t quiet;          /* for muster_start_client. 1: do not write problems to the standard error */
  int64_t start_timeout_ms; /* for muster_start_client: how long it tries to get a grant when it has none that
                              is valid, such as 2000 for a command-line tool. More than the default changes nothing */
  const char *released;    /* the day of this application's release, such as "2027-03-01", for licenses with
                              updates until a day */
  int64_t wait_for_seat_ms; /* for muster_start_client and muster_wait_start: how long to wait in the server's queue
                              while all seats are taken, at most a day. 0: a refusal comes at once. With a time, the
                              background work also queues for a seat that it loses: see MUSTER_EVENT_QUEUED */
  const char *portal;      /* for muster_start_client, muster_wait_start and muster_check: the address of the vendor's
                              portal for customers. The license key may then be a text with an activation code, or empty
                              for the code that was entered last. Errors and events are worded for the buyer. They may
                              have the address of his page, which is as secret as the code: show them, and do not log
                              them */
  const char *user;        /* the person who works with the application: at most 64 bytes, on one line. The seat then
                              belongs to this name, on any machine, and the label is "user@label". Several users may
                              share the directory. Under a device license it has no effect */
  uint32_t keep_seat;      /* for muster_start_client. 1: floating and server seats stay taken when the client or a
                              feature is closed, until their grants end */
  uint32_t reserved;
} muster_options;

/* muster_start_client licenses an application in one call. It opens a client, checks in unless a stored
 * grant is valid, and starts the background work. At the end of the program, see muster_finish.
 *
 * options may be NULL. Its license_key, vendor_key and product are not read, and these have defaults:
 *   directory  one of the user for this product and project, below $XDG_STATE_HOME, or else below
 *              ~/.local/state or %LOCALAPPDATA%. Without such a place: MUSTER_BAD_DIRECTORY
 *   label      the host name
 * Problems of the background work go to the standard error, each kind at most once an hour, and to
 * muster_problem. Several clients for one product and project, in one process or many, are one device. */
MUSTER_API int32_t muster_start_client(const char *license_key, const char *vendor_key, const char *product,
                                       const muster_options *options, muster_client *client, muster_error *error);

/* muster_finish writes the sums of all adders. Then it ends the background work of all clients of
 * muster_start_client, and sends what waits, for at most 5 seconds. It gives seats back as muster_close does. The
 * clients stay open, so other threads can still count; the next run sends that.
 *
 * On Linux and macOS, exit() and the end of main call it. On Windows call it yourself, or muster_close, but not from
 * DllMain. */
MUSTER_API void muster_finish(void);

/* muster_finish_at_signals makes SIGTERM, SIGINT, SIGHUP and SIGABRT call muster_finish, if they have their default
 * action. The signal then ends the process. On Windows, Ctrl-C and a closed console call muster_send_all, and then
 * reach your handlers.
 *
 * Call it after you have started a client, and after other libraries have set their handlers. Those stay in place. */
MUSTER_API void muster_finish_at_signals(void);

/* muster_send_all writes and sends as muster_finish does, but the seats stay and the background work goes on. It is for
 * a program that may be about to end. */
MUSTER_API void muster_send_all(void);

/* muster_open opens a client and stores it in *client; on an error that is 0. It reads the
 * directory and does not connect. A grant of the last run is still good: see muster_valid. */
MUSTER_API int32_t muster_open(const muster_options *options, muster_client *client, muster_error *error);

/* muster_check_in asks the server for a grant, verifies it with the vendor key and stores it. */
MUSTER_API int32_t muster_check_in(muster_client client, int64_t timeout_ms, muster_error *error);

/* muster_valid returns MUSTER_OK if the application may work now. It does not contact the server, and works
 * offline. Otherwise it returns the reason:
 * MUSTER_NO_GRANT, MUSTER_GRANT_OVER, MUSTER_CREDIT_USED, MUSTER_COPIED or MUSTER_UPDATES_ENDED. A device license
 * may also be MUSTER_NOT_GENUINE, or have MUSTER_UNKNOWN_VENDOR_KEY. */
MUSTER_API int32_t muster_valid(muster_client client, muster_error *error);

/* muster_add counts usage of a module of the grant, now; NULL or "" is no module in
 * particular. When it returns MUSTER_OK, the count is on disk, synced, and the server
 * counts it exactly once, also after kill -9 or a power cut. That takes two syncs of the
 * disk, some milliseconds: to count many times a second, use a muster_adder.
 * After an error nothing was counted. With MUSTER_CREDIT_USED the result can't be used either:
 * count before you use it. Counts go from 1 to 1073741824. */
MUSTER_API int32_t muster_add(muster_client client, const char *module, int64_t count, muster_error *error);

/* muster_add_code counts 1 as muster_add does, unless the same code of the module was seen within the last
 * 3 seconds: a camera reads one code in many frames. Each sighting starts the 3 seconds again; a call that
 * fails is none. code is any size bytes. Only its hash is kept, in memory. *counted is 1 or 0; it may be NULL. */
MUSTER_API int32_t muster_add_code(muster_client client, const char *module, const void *code, size_t size,
                                   uint32_t *counted, muster_error *error);

/* muster_send sends all usage, and returns when the server has it. What could
 * not be sent stays on disk. Not needed after muster_start. */
MUSTER_API int32_t muster_send(muster_client client, int64_t timeout_ms, muster_error *error);

/* muster_start begins to work in the background, on threads of the library: it renews the
 * grant well before its end, and sends usage every 3 minutes. It ends with
 * muster_release and muster_close. A second call does nothing. */
MUSTER_API int32_t muster_start(muster_client client, muster_error *error);

/* muster_problem takes the oldest problem of the background work that you have not read yet
 * and returns its code; MUSTER_OK if there is none. Each is tried again, after 3 minutes at the latest.
 * Call it now and then, and log what it says. The last 16 are kept. MUSTER_CLOSED and MUSTER_FORKED end a
 * loop that reads all of them. */
MUSTER_API int32_t muster_problem(muster_client client, muster_error *error);

/* muster_release ends the background work, sends what was added and gives the device's seat
 * back, unless other programs still use it. The grant can't be used after that. If it fails,
 * the seat is kept and the background work goes on. Beyond the license's FreeCap it succeeds,
 * and muster_problem says that the seat stays taken. */
MUSTER_API int32_t muster_release(muster_client client, int64_t timeout_ms, muster_error *error);

/* muster_close sends what was added, for at most timeout_ms (0: it sends nothing), and closes
 * the client, also if it returns an error. What was not sent goes out in the next run. Calls of
 * other threads that wait for the server end with MUSTER_CLOSED. 5000 is the default of all SDKs:
 * a server that was away in the last 3 minutes then has only a moment for its first answer.
 *
 * It also closes the client's features. After muster_start_client, the device's last program gives floating and server
 * seats back, unless they are borrowed, timeout_ms is 0, or the options have keep_seat, client_uuid or user. */
MUSTER_API int32_t muster_close(muster_client client, int64_t timeout_ms, muster_error *error);

/* ---- Features: add-ons and token pools ------------------------------------------- */

/* A feature holds the seat or the tokens of one module. It is a number, as a client is. Features of one module share
 * one seat. A module that the client's own grant has needs no further seat, and a client holds up to 64 others. */
typedef uint64_t muster_feature;

/* muster_feature_open asks for a module with the options of muster_start_client, also their wait_for_seat_ms. A client
 * of muster_open gives MUSTER_BAD_OPTION. The feature's background problems are those of the client. */
MUSTER_API int32_t muster_feature_open(muster_client client, const char *module, muster_feature *feature,
                                       muster_error *error);

/* muster_feature_valid is muster_valid for the feature's module. */
MUSTER_API int32_t muster_feature_valid(muster_feature feature, muster_error *error);

/* muster_feature_add is muster_add for the feature's module. */
MUSTER_API int32_t muster_feature_add(muster_feature feature, int64_t count, muster_error *error);

/* muster_feature_close ends a feature. The last one of its module gives the seat back, as muster_close does. */
MUSTER_API int32_t muster_feature_close(muster_feature feature, muster_error *error);

/* ---- Waiting for a seat, and borrowing one -------------------------------------- */

/* A wait is a check-in or a start that waits in the server's queue, on a thread of the library. Call
 * muster_wait_next until it is granted or fails, and then muster_wait_close. It is a number, as a client is. */
typedef uint64_t muster_wait;

/* muster_wait_check_in begins a check-in that waits for a seat for at most wait_ms, up to a day. timeout_ms is the
 * time for the first try to reach a server; further ones follow until wait_ms is over.
 * muster_close of the client ends the wait with MUSTER_CLOSED. */
MUSTER_API int32_t muster_wait_check_in(muster_client client, int64_t wait_ms, int64_t timeout_ms, muster_wait *wait,
                                        muster_error *error);

/* muster_wait_start begins muster_start_client, which waits for the options' wait_for_seat_ms. Use it to show the
 * position, or to end the wait early. */
MUSTER_API int32_t muster_wait_start(const char *license_key, const char *vendor_key, const char *product,
                                     const muster_options *options, muster_wait *wait, muster_error *error);

/* muster_wait_feature begins muster_feature_open, for the same purposes. */
MUSTER_API int32_t muster_wait_feature(muster_client client, const char *module, muster_wait *wait,
                                       muster_error *error);

typedef struct muster_progress {
  uint32_t struct_size; /* sizeof(muster_progress), set by you */
  uint32_t position;    /* the new position in the queue, from 1. 0: it has not changed */
  uint32_t granted;     /* 1: the device has its seat */
  uint32_t reserved;
  muster_client client; /* then, after muster_wait_start: the new client. After muster_wait_feature: the feature */
} muster_progress;

/* muster_wait_next returns when the position changes, when the wait has ended, or after the time-out. An error is
 * that of the check-in or the start: MUSTER_LIMIT_EXCEEDED when the time to wait is over. */
MUSTER_API int32_t muster_wait_next(muster_wait wait, int64_t timeout_ms, muster_progress *progress,
                                    muster_error *error);

/* muster_wait_close frees a wait, and ends it if it still waits. Any thread may call it. A client or feature that
 * muster_wait_next has returned stays open. */
MUSTER_API int32_t muster_wait_close(muster_wait wait, muster_error *error);

/* muster_borrow checks in for a seat that the device keeps without contact until a time, in seconds since 1970 UTC.
 * The next run and other processes of the directory work under it too. Only muster_release returns it earlier.
 * A refusal leaves the grant that the client has. */
MUSTER_API int32_t muster_borrow(muster_client client, int64_t until, int64_t timeout_ms, muster_error *error);

/* ---- Machines without a server -------------------------------------------------- */

/* A person enters or scans a device code, and gets a device license for it. Pass that as the license key. The
 * library then opens no socket: muster_check_in only verifies, and muster_send does nothing. muster_release and
 * muster_borrow give MUSTER_BAD_OPTION. */
typedef struct muster_device_code {
  uint32_t struct_size; /* sizeof(muster_device_code), set by you */
  uint32_t reserved;
  char text[64];        /* the code, in nine groups of five */
  char content[512];    /* what the QR code holds */
  char svg[32768];      /* the QR code as a picture */
  char terminal[12288]; /* the QR code in lines, for light text on a dark background */
} muster_device_code;

/* muster_make_device_code needs no key and no network. It makes the directory and its client UUID if they are
 * missing. options may be NULL. It reads their directory, client_uuid and copied: give the same as to
 * muster_start_client. With portal, the address of the vendor's portal of at most 200 bytes, the QR code is a link
 * to the page that issues the license. With NULL, it holds the code alone. */
MUSTER_API int32_t muster_make_device_code(const char *product, const muster_options *options, const char *portal,
                                           muster_device_code *code, muster_error *error);

/* muster_get_device_code reads the code of an open client. */
MUSTER_API int32_t muster_get_device_code(muster_client client, const char *portal, muster_device_code *code,
                                          muster_error *error);

/* ---- Counting thousands of times a second --------------------------------------- */

/* An adder counts in memory. It writes its sums as muster_add does: each interval, by muster_adder_flush and
 * muster_adder_close, before its client is released or closed, and by muster_finish. A kill loses at most one
 * interval. It is a number, as a client is. */
typedef uint64_t muster_adder;

/* muster_adder_open makes an adder of a client. An interval of 0 is a second. A write that fails keeps its
 * sums for the next one, and is a problem of the background work. */
MUSTER_API int32_t muster_adder_open(muster_client client, int64_t interval_ms, muster_adder *adder,
                                     muster_error *error);

/* muster_adder_add is muster_add in memory. Where the license limits unreported usage it writes at once, so that
 * the limit holds. */
MUSTER_API int32_t muster_adder_add(muster_adder adder, const char *module, int64_t count, muster_error *error);

/* muster_adder_add_code is muster_add_code in memory. A client and its adders know the same codes. */
MUSTER_API int32_t muster_adder_add_code(muster_adder adder, const char *module, const void *code, size_t size,
                                         uint32_t *counted, muster_error *error);

/* muster_adder_flush writes the sums. With MUSTER_OK, all that was added before is on disk. */
MUSTER_API int32_t muster_adder_flush(muster_adder adder, muster_error *error);

/* muster_adder_close writes the sums and closes the adder. After an error, muster_close tries once more. */
MUSTER_API int32_t muster_adder_close(muster_adder adder, muster_error *error);

/* ---- Events --------------------------------------------------------------------- */

/* Each comes once when its condition begins, also without a server. New kinds may come. */
enum muster_event_kind {
  MUSTER_EVENT_NONE = 0,     /* nothing happened within the time-out */
  MUSTER_EVENT_RENEWED = 1,  /* a check-in has replaced an earlier grant, or brought one after a loss */
  MUSTER_EVENT_IN_GRACE = 2, /* the license has expired, and serves its days of grace */
  MUSTER_EVENT_ENDED = 3,    /* the grant is over or revoked, or the device has lost its seat */
  MUSTER_EVENT_USED_UP = 4,  /* the device's credit or the license's quota is used up */
  MUSTER_EVENT_QUEUED = 5    /* the background work waits for a lost seat; it comes with each new position */
};

typedef struct muster_event {
  uint32_t struct_size; /* sizeof(muster_event), set by you */
  int32_t kind;         /* a muster_event_kind */
  char name[16];        /* of the kind: "renewed", "in-grace", "ended", "used-up" or "queued" */
  char text[256];       /* a sentence for people, in English */
  uint32_t position;    /* of MUSTER_EVENT_QUEUED, from 1 */
  uint32_t reserved;
} muster_event;

/* muster_next_event takes the oldest event that you have not read yet, and waits for one if there is none. Call it
 * in a loop on a thread of yours: muster_close ends the wait with MUSTER_CLOSED. The last 16 events are kept.
 * Those that depend on the clock need the background work. */
MUSTER_API int32_t muster_next_event(muster_client client, int64_t timeout_ms, muster_event *event,
                                     muster_error *error);

/* ---- What a client knows -------------------------------------------------------- */

/* The last grant. Times are seconds since 1970-01-01 UTC, by the server's clock. */
typedef struct muster_grant {
  uint32_t struct_size; /* sizeof(muster_grant), set by you */
  uint32_t modules;     /* how many modules it has, see muster_module */
  int64_t issued;
  int64_t active_until; /* the grant ends here */
  uint32_t instances;
  uint32_t in_grace;    /* 1: the license has expired, and serves its days of grace */
  char project[256];
  char license_id[256];
  char item_id[256];
  char charge_way[64];
  int64_t expires;      /* the license ends here, and its grace begins. 0: it has no end */
  int64_t grace_until;  /* its grace ends here. 0: it has no end */
  uint64_t quota;       /* of the license item, for all devices */
  char edition[256];    /* of the license item; "": any */
  char every[8];        /* "month" or "year" if the quota starts again, else "" */
  int64_t updates_until;   /* releases of the application from this time on are not covered. 0: all are */
  int64_t borrow_seconds;  /* for how long a seat can be borrowed. 0: it can't */
  uint32_t values;         /* how many values of the vendor the license has, see muster_get_value */
  uint32_t borrowed;       /* 1: the seat is borrowed until active_until */
  uint32_t device_license; /* 1: this is the grant of a device license */
  uint32_t reserved;
} muster_grant;

/* muster_get_grant reads the last grant, also one that is over. MUSTER_NO_GRANT: there is none. */
MUSTER_API int32_t muster_get_grant(muster_client client, muster_grant *grant, muster_error *error);

/* muster_module writes the name of the grant's module number index, from 0, to name, which has
 * size bytes; 256 hold every name. MUSTER_NO_SUCH_MODULE: there are fewer modules. */
MUSTER_API int32_t muster_module(muster_client client, uint32_t index, char *name, size_t size, muster_error *error);

/* One of the vendor's own values in a license, such as MaxCores=16. */
typedef struct muster_value {
  uint32_t struct_size; /* sizeof(muster_value), set by you */
  uint32_t reserved;
  char name[256];
  char text[256];
} muster_value;

/* muster_get_value reads the value number index, from 0. MUSTER_BAD_OPTION: there are fewer values. */
MUSTER_API int32_t muster_get_value(muster_client client, uint32_t index, muster_value *value, muster_error *error);

/* muster_get_remaining stores how many scans or pages are left of the quota: the server's newest figure, less the
 * usage on disk that it has not taken yet. Under a device license, these are its uses. It is -1 for seats.
 * It does not contact the server. */
MUSTER_API int32_t muster_get_remaining(muster_client client, int64_t *remaining, muster_error *error);

/* The state of a client. */
typedef struct muster_state {
  uint32_t struct_size; /* sizeof(muster_state), set by you */
  uint32_t reserved;
  int64_t now_ms;       /* the server's clock as far as this device can tell, ms since 1970 UTC */
  int64_t renew_at_ms;  /* when to check in again; muster_start does it. 0: now */
  uint64_t unsent;      /* uses that the server has not acknowledged yet */
  uint64_t reserved2;   /* always 0 */
  char client_uuid[40]; /* what the operator's list of devices shows */
  char damaged[1024];   /* files that were found damaged, and set aside: their usage was not
                           counted, tell a person. "" is the rule */
  uint64_t limited;     /* 1: the license limits unreported usage */
  uint64_t left;        /* then: uses until the device has to reach the server */
} muster_state;

/* muster_get_state reads the state. It does not contact the server. */
MUSTER_API int32_t muster_get_state(muster_client client, muster_state *state, muster_error *error);

/* ---- Finding out why there is no license ---------------------------------------- */

/* The result of muster_check. It holds no password, so it can go to a help desk. */
typedef struct muster_diagnosis {
  uint32_t struct_size; /* sizeof(muster_diagnosis), set by you */
  uint32_t ok;          /* 1: an application would be served; single addresses may have failed all the same */
  int32_t code;         /* if the server refused: why, such as MUSTER_LIMIT_EXCEEDED */
  char step[20];        /* unless ok, the step that fails at the address that came furthest: name, tcp, udp,
                           certificate, http, handshake, project or quota; of a device license: license */
  char remedy[512];     /* what helps with that step */
  char summary[1024];   /* the result in one sentence */
  char report[16384];   /* all steps of all addresses, in lines, as "muster check" prints them */
} muster_diagnosis;

/* muster_check tests each address of a license key step by step. It needs no client, takes no seat and counts
 * nothing. options may be NULL: what they leave out fits any license. If they have a vendor_key, it has to be
 * the one that signed the license. A failed step is no error: the result is MUSTER_OK, and ok is 0. */
MUSTER_API int32_t muster_check(const char *license_key, const muster_options *options, int64_t timeout_ms,
                                muster_diagnosis *diagnosis, muster_error *error);

#ifdef __cplusplus
}
#endif
#endif
