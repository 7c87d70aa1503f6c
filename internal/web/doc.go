// Package web is what our HTTP servers share, whatever they serve: problem
// documents, bodies of requests and answers, tables as JSON or CSV, and the guards
// that stand before everything.
//
// A handler returns an error. A refusal is a [Problem] (RFC 9457), made by [Refuse]
// or one of its relatives, which says what happened, to which thing, and what to do
// next; it names the field that it is about. [Problem.Write] answers with it. A
// handler reads its body with [ReadJSON] or [ReadText], its page of a list with
// [PageOf] and [CursorOf], and answers with [WriteJSON], [WriteText] or
// [WriteTable].
//
// A [Port] without TLS refuses other machines, see [PlainHTTP].
// A [Guard] stands before pages and API alike; it also finds out whom a trusted
// proxy speaks for. [SourceOf] is the network that a request comes from. A [Backoff]
// makes whoever guesses secrets wait. [Connections] keep room for those who are known, and a
// [Budget] bounds the memory of all requests together. A client repeats its refusals with [RetryBusy].
//
// Pages for people are in package pages, below this one.
package web
