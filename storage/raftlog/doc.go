// Package raftlog is the log of a cluster's node, kept in a journal. It knows terms,
// votes and entries that are replaced, and nothing of how nodes agree on them.
//
// The journal stays what it is: records are appended, one write and one sync each, and
// nothing on disk is ever changed. A record of kind [RecordKind] holds what the node must
// not forget ([State]) and any number of entries. An entry whose index is not above the
// last one replaces it and all behind it; the replaced entries stay on disk until their segment
// goes. So package journal still distinguishes torn from damaged in the same way.
//
//	 0   8  term
//	 8   8  vote: the node that this one voted for in the term, 0: none
//	16   8  commit: entries up to here are final
//	        then any number of entries:
//	     8  index
//	     8  term
//	     1  kind
//	     4  length of the data, then the data
//
// The data of an entry with effects is a time, nanoseconds since 1970 UTC in 8 bytes, and
// the effects (see package engine). In one that changes the members, the change is between them,
// with its length in 4 bytes before it. An entry without data begins a term.
//
// Integers are little-endian. The index of an entry is not that of its record: a record may
// have many entries, or none. What a single server wrote before it became a cluster are
// entries of term 0, one a record, with the record's index.
package raftlog
