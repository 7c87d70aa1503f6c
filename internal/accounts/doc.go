// Package accounts decides who may do what, for the license server and the activation server alike:
// accounts, sessions, API tokens, passkeys, authenticator apps and the setup code of the first visit.
//
// A server
//
//  1. implements a [Store] over its own storage, and names its roles and scopes in a [Policy],
//  2. makes one [Control] with [New],
//  3. calls [Control.Authorize] for each request, with the scope that the request needs, and
//  4. puts the returned [Caller] into the request's context with [Caller.With].
//
// The methods that take a request are the functions of the API's routes, see package rest. They take the
// caller from its context, and {name}, {id} or {number} from its path. The route checks the scope.
//
// The JSON names of the types are those of the license server. The activation server released some
// other names, and converts.
//
// # The words used
//
//   - A scope is what a caller may do. Each scope includes those before it.
//   - An account is a person with a name, a password and a role. The role gives it a scope. An
//     administrator is an account with the highest role and a password; the last one cannot be removed.
//   - An app is an authenticator app (TOTP, RFC 6238). Its code is needed beside the password.
//   - A passkey (WebAuthn) logs in without password and code.
//   - A session is a browser that has logged in. It ends at logout, after 12 hours, and when its
//     account gets a new password or role.
//   - A token is a secret that a program sends with each request. The machine's own token needs no
//     store and cannot be revoked, so an operator with access to the machine is never locked out.
//   - The setup code is exchanged for the first administrator or the first token, once [OPS-2].
//
// # Secrets
//
// Passwords are stored as argon2id hashes, tokens and sessions as SHA-256 of 32 random bytes. Wrong
// passwords and setup codes cause growing delays. A guess at a password is charged to its network and
// to the account. A browser that has logged in to the account before is charged alone, so an attacker
// cannot keep the owner out (OWASP, "Slow Down Online Guessing Attacks with Device Cookies").
package accounts
