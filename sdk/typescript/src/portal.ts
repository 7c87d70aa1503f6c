/** The customers' portal, which gives the license key for an activation code [HOST-4]. */

import { type CallOptions, throwIfAborted } from "./abort.js";
import { buyerError } from "./buyer.js";
import { type Bytes, concat, utf8 } from "./bytes.js";
import type { Code, MusterError } from "./errors.js";
import { parseLicenseKey } from "./licensekey.js";
import { BUYER_REMEDY, PORTAL_AWAY, PORTAL_AWAY_REMEDY, PORTAL_REDIRECTS, PORTAL_REDIRECTS_REMEDY } from "./sentences.js";
import { pause } from "./timers.js";
import { PORTAL_RETRY_MS } from "./timing.js";

/** What the portal gives for a code. Each part is a secret. */
export interface Purchase {
  code: string;
  licenseKey: string;
  /** The address of the buyer's page. */
  page: string;
  /** "seats" or "uses"; missing for a license with both. */
  counts?: string;
  /** When the portal was last asked because no host answered, by the device's clock. */
  asked?: number;
}

/** A purchase, or why there is none. */
interface Reply {
  purchase?: Purchase;
  error?: MusterError;
  /** The portal has said nothing about the code. */
  silent?: boolean;
  /** The host does not have the license yet. */
  notReady?: boolean;
  /** The vendor has given the license a new code. */
  replaced?: boolean;
}

export interface Asking extends CallOptions {
  /** Milliseconds for all requests together. */
  timeout: number;
  /** Whether to wait for a license that its host does not have yet. */
  patient: boolean;
  /** Aborts when the client closes. */
  closing?: AbortSignal;
}

const BODY_MAX = 64 << 10;
const [DETAIL_MAX, PAGE_MAX] = [600, 300];
const TOO_MANY_REQUESTS = 429;
const ADDRESS = /^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/i;

/** The portal's refusals, by the kind of their problem. */
const CODES = new Map<string, Code>([
  ["revoked", 113], ["suspended", 162], ["ended", 111], ["not-ready", "unreachable"],
  ...["mistyped-code", "unknown-code", "replaced-code", "not-hosted"].map((kind) => [kind, "bad-code"] as const),
]);

/** Makes a text fit to be shown: on one line, without control characters, and of at most so many characters. */
const clean = (text: unknown, most: number): string =>
  typeof text === "string" ? text.slice(0, most).replace(/[^ -~\u00a0-\u2027\u202f-\u2065\u206a-\uffff]/g, " ").trim() : "";

export class Portal {
  /** Without a slash at its end. */
  readonly address: string;

  constructor(address: string, readonly post: typeof fetch = (...request) => fetch(...request)) {
    if (!ADDRESS.test(address)) throw new RangeError(`the portal "${address}" is no address such as https://licenses.example`);
    this.address = address.replace(/\/+$/, "");
  }

  async ask(code: string, { timeout, patient, signal, closing }: Asking): Promise<Reply> {
    const over = new AbortController();
    void pause(timeout, [signal, closing, over.signal]).then(() => over.abort());
    const once = () => this.#request(code, over.signal).catch((cause: unknown): Reply =>
      ({ error: buyerError("unreachable", PORTAL_AWAY(this.address), PORTAL_AWAY_REMEDY, "", { cause }), silent: true }));
    let reply = await once();
    while (reply.notReady && patient && !over.signal.aborted) {
      await pause(PORTAL_RETRY_MS, [over.signal]);
      const next = await once();
      if (!next.silent) reply = next;
    }
    over.abort();
    throwIfAborted(signal);
    return reply;
  }

  /** It throws for an answer that is not of this route: other problems are not written for buyers. */
  async #request(code: string, signal: AbortSignal): Promise<Reply> {
    const { post, address } = this; // a browser's fetch must not be called as a method
    const answer = await post(`${address}/api/v1/license-key`, {
      method: "POST", body: utf8(JSON.stringify({ code })), headers: { "Content-Type": "application/json" },
      credentials: "omit", referrerPolicy: "no-referrer", redirect: "manual", signal,
    });
    if (answer.type === "opaqueredirect" || (answer.status >= 300 && answer.status < 400)) {
      return { error: buyerError("unreachable", PORTAL_REDIRECTS(address), PORTAL_REDIRECTS_REMEDY), silent: true };
    }
    const { licenseKey, page, counts, type, detail } = JSON.parse(new TextDecoder().decode(await bodyOf(answer)));
    if (answer.status === 200) {
      parseLicenseKey(licenseKey); // throws if it is none
      const shown = clean(page, PAGE_MAX);
      return { purchase: { code, licenseKey, page: ADDRESS.test(shown) ? shown : address, counts } };
    }
    const kind = String(type).replace("urn:muster:problem:", "");
    const silent = answer.status === TOO_MANY_REQUESTS;
    const known = silent ? "unreachable" : CODES.get(kind);
    const [what, ...remedy] = clean(detail, DETAIL_MAX).split("; ");
    if (!known || !what) throw new Error(`status ${answer.status}`);
    const error = buyerError(known, what, remedy.join("; ") || BUYER_REMEDY(address));
    return { error, silent, notReady: kind === "not-ready", replaced: kind === "replaced-code" };
  }
}

/** React Native has no streams: there, the time limit ends an endless answer. */
async function bodyOf(answer: Response): Promise<Bytes> {
  const reader = answer.body?.getReader();
  let body = new Uint8Array(reader ? new ArrayBuffer(0) : await answer.arrayBuffer());
  while (body.length <= BODY_MAX) {
    const chunk = (await reader?.read())?.value;
    if (!chunk) return body;
    body = concat(body, chunk);
  }
  throw new Error("the answer is too long");
}
