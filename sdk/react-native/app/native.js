// Calls of the host (../host), and what an app gets from its native modules.

const waiting = new Map();
const began = Date.now();
let lastId = 0;
let pool = launch.random;

const ascii = (text) => text.replace(/[^ -~]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
export const unhex = (text) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** A call without an answer. */
export const tell = (name, fields) => print(`@host ${ascii(JSON.stringify({ name, ...fields }))}`);

/** Begins a call, and returns its id. `done` gets the answer. */
export function begin(name, fields, done) {
  waiting.set(++lastId, done);
  tell(name, { id: lastId, ...fields });
  return lastId;
}

export const cancel = (id) => waiting.delete(id) && tell("cancel", { id });

const ask = (name, fields) => new Promise((done, fail) => {
  begin(name, fields, ({ value, error }) => (error ? fail(new Error(error)) : done(value)));
});

globalThis.receive = (answer) => {
  if (pool.length < 4096) pool += answer.random;
  const done = waiting.get(answer.id);
  waiting.delete(answer.id);
  done?.(answer);
};

export function getRandomValues(bytes) {
  if (pool.length < 2 * bytes.length) throw new Error("the host has sent too few random bytes");
  bytes.set(unhex(pool.slice(0, 2 * bytes.length)));
  pool = pool.slice(2 * bytes.length);
  return bytes;
}

export const running = () => Date.now() - began;
export const bootClock = () => launch.boot + running();

/** A key-value storage with a file for each key. */
export const storageIn = (directory) => ({
  getItem: (key) => ask("read", { path: `${directory}/${key}` }),
  setItem: (key, text) => ask("write", { path: `${directory}/${key}`, text }),
});

/** Answers each line of the standard input with a line, and ends the process after the last one. */
export async function serve(answer) {
  try {
    for (let line; (line = await ask("line")) !== null; ) tell("print", { text: await answer(line) });
    tell("exit");
  } catch (error) {
    tell("crash", { text: `${error} ${error.stack}` });
  }
}

const listeners = new Set();

/** The module "react-native", as far as the SDK uses it. */
export const AppState = {
  addEventListener(type, listener) {
    if (type === "change") listeners.add(listener);
    return { remove: () => listeners.delete(listener) };
  },
};

/** Tells the listeners of AppState, and returns how many there are. */
export function changeAppState(state) {
  for (const listener of listeners) listener(state);
  return listeners.size;
}
