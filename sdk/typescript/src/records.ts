/** Records: what travels (docs/internals/PROTOCOL.md, sections 2, 4 and 5). */

import { gcm } from "@noble/ciphers/aes.js";
import { expand, extract } from "@noble/hashes/hkdf.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { type Bytes, concat, number, random, Reader, utf8 } from "./bytes.js";
import type { Agreement } from "./curve.js";
import * as hpke from "./hpke.js";
import type { LicenseKey } from "./licensekey.js";
import { bytesAt, listOf, pack, unpack, wholeAt } from "./msgpack.js";

export const Type = { hello: 1, helloReply: 2, request: 3, reply: 4, reject: 5, helloAgain: 6 } as const;

/** Why a server rejects a record. */
export const Reason = { ticket: 1, unreadable: 2, busy: 3 } as const;

export interface Record {
  type: number;
  body: Bytes;
  /** The first eight bytes. */
  header: Bytes;
}

export const record = (type: number, ...body: Uint8Array[]): Bytes => {
  const all = concat(...body);
  return concat([0x4d, 0x73, 1, type], number(all.length), all);
};

/** Parts what a server answered into records. Whatever else came is an error. */
export function split(bytes: Uint8Array): Record[] {
  const records: Record[] = [];
  for (let rest = bytes; rest.length > 0; ) {
    const header = new Reader(rest).bytes(8);
    const [type, length] = [header[3] as number, new Reader(header.subarray(4)).u32()];
    if (header[0] !== 0x4d || header[1] !== 0x73 || header[2] !== 1) throw new Error("this is no record");
    records.push({ type, header, body: new Reader(rest.subarray(8)).bytes(length) });
    rest = rest.subarray(8 + length);
  }
  return records;
}

/** What a handshake brings. It is kept in memory only. */
export interface Session {
  ticket: Bytes;
  up: Bytes;
  down: Bytes;
  /** Records sealed under the ticket. */
  sealed: number;
}

export interface Hello {
  record: Bytes;
  /** Opens the reply: a session, or the code of a refusal; and the server's clock. */
  open(reply: Record): { code: number; session?: Session; time?: number };
}

/** Makes a Hello by a fresh agreement with the server's handshake key. */
export function hello(key: LicenseKey, to: Bytes, agreement: Agreement, uuid: Bytes, former?: Session): Hello {
  const proof = former ? concat(former.ticket, former.up) : null;
  const plain = pack([key.project, key.organization, key.password, uuid, proof]);
  const sealed = hpke.seal(to, "muster hello v1", plain, agreement);
  return { record: record(Type.hello, sealed.enc, sealed.ciphertext), open: (reply) => openReply(sealed, reply) };
}

function openReply(sealed: hpke.Sealed, reply: Record): ReturnType<Hello["open"]> {
  const prk = extract(sha256, sealed.export("muster hello reply v1", 16), concat(sealed.enc, reply.body.subarray(0, 16)));
  const [key, nonce] = [expand(sha256, prk, utf8("key"), 16), expand(sha256, prk, utf8("nonce"), 12)];
  const fields = listOf(unpack(gcm(key, nonce).decrypt(reply.body.subarray(16)))[0]);
  const code = wholeAt(fields, 0);
  if (code !== 0) return { code };
  const [ticket, up, down] = [bytesAt(fields, 1), bytesAt(fields, 2), bytesAt(fields, 3)];
  if (ticket.length !== 24 || up.length !== 16 || down.length !== 16) throw new Error("a ticket of another length");
  return { code, session: { ticket, up, down, sealed: 0 }, time: wholeAt(fields, 4) };
}

/** The second from which the server refuses a ticket, by its own clock. */
export const ticketEnd = (session: Session): number => new Reader(session.ticket.subarray(4)).u32();

/** Seals messages, one behind the other, into a Request. `nonce` is fresh but in tests. */
export function request(session: Session, messages: Uint8Array, nonce = random(12)): Bytes {
  session.sealed++;
  const length = 24 + 12 + messages.length + 16;
  const head = concat([0x4d, 0x73, 1, Type.request], number(length), session.ticket);
  return concat(head, nonce, gcm(session.up, nonce, head).encrypt(messages));
}

/** Opens a Reply: its messages, one behind the other. */
export function openAnswers(session: Session, reply: Record): Uint8Array {
  return gcm(session.down, reply.body.subarray(0, 12), reply.header).decrypt(reply.body.subarray(12));
}
