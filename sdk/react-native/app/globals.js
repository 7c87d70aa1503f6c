// The globals of React Native that the SDK may use, and no others. fetch and AbortController are the packages that
// React Native itself ships.

import { AbortController, AbortSignal } from "abort-controller/dist/abort-controller";
import { begin, cancel, getRandomValues, hex, running, tell, unhex } from "./native.js";

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

function atob(text) {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(text)) throw new Error("this is not base64");
  const bits = Array.from(text.replace(/=/g, ""), (c) => BASE64.indexOf(c).toString(2).padStart(6, "0")).join("");
  return String.fromCharCode(...(bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
}

class TextEncoder {
  encode = (text) => Uint8Array.from(unescape(encodeURIComponent(text)), (c) => c.charCodeAt(0));
  encodeInto = (text, bytes) => bytes.set(this.encode(text));
}

class TextDecoder {
  decode = (bytes) => decodeURIComponent(escape(String.fromCharCode(...bytes)));
}

class XMLHttpRequest {
  responseType = "";
  #request = {};
  #id;

  open = (_method, path) => (this.#request.path = path);
  setRequestHeader = (name, value) => name.toLowerCase() === "content-type" && (this.#request.type = value);
  abort = () => cancel(this.#id) !== false && this.onabort();

  send(body) {
    this.#id = begin("post", { ...this.#request, text: hex(body) }, ({ value, error }) => {
      if (error) return this.onerror();
      Object.assign(this, { status: value.status, response: unhex(value.body).buffer });
      this.getAllResponseHeaders = () => `Content-Type: ${value.type}`;
      this.onload();
    });
  }
}

/** Hermes 0.12 has no microtasks: its promises call setImmediate, which React Native runs after each native call. */
function runImmediatesAfterCalls() {
  const immediates = [];
  const { receive } = globalThis;
  globalThis.setImmediate = (work) => immediates.push(work);
  globalThis.receive = (answer) => {
    receive(answer);
    while (immediates.length > 0) immediates.shift()();
  };
  begin("sleep", {}, () => undefined); // for those that loading leaves
}

const log = (...words) => tell("print", { text: words.join(" ") });

Object.assign(globalThis, {
  AbortController, AbortSignal, TextDecoder, TextEncoder, XMLHttpRequest, atob,
  clearTimeout: cancel,
  console: { log, warn: log, error: log, assert: (holds, ...words) => holds || log(...words) },
  crypto: { getRandomValues },
  performance: { now: running },
  setTimeout: (work, milliseconds = 0) => begin("sleep", { milliseconds }, () => work()),
});
if (globalThis.HermesInternal) runImmediatesAfterCalls();
require("whatwg-fetch");
