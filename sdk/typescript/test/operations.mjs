// The operations of a driver for the conformance suite, sdk/conformance, on any platform.

/** The words of this SDK under the names of muster.h. Numbers are the server's codes. */
const NAMES = {
  "license-key": "BAD_LICENSE_KEY",
  "bad-code": "BAD_CODE",
  unreachable: "UNREACHABLE",
  busy: "SERVER_BUSY",
  "not-genuine": "NOT_GENUINE",
  "server-clock": "SERVER_CLOCK",
  "not-kept": "DISK_FAILED",
  closed: "CLOSED",
  "in-use": "TOO_MANY_PROCESSES",
  "no-license": "NO_GRANT",
  module: "NO_SUCH_MODULE",
  credit: "CREDIT_USED",
  "grant-over": "GRANT_OVER",
  copied: "COPIED",
  "device-license": "BAD_OPTION",
};

const KINDS = ["renewed", "in-grace", "ended", "used-up", "queued"];

export async function microseconds(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) * 1000;
}

let client;
const events = [];
const heard = [];
const features = {}; // the open ones of each module; the newest comes last
let waiting;
let signals = 0;
export let launched = false;

const seconds = (date) => (date?.getTime() ?? 0) / 1000;

/**
 * Returns a function that answers a line. `sdk` loads the SDK, and `place` gives the options for a directory; `more` are
 * further operations.
 */
export function answerer(sdk, place, more) {
  const all = { ...operations, ...openers(sdk, place), ...more };
  return async (line) => {
    const question = JSON.parse(line);
    try {
      return JSON.stringify((await all[question.op](question)) ?? {});
    } catch (error) {
      return JSON.stringify({ error: codeOf(error, question.op), item: error.item ?? "", text: String(error.message) });
    }
  };
}

const openers = (sdk, place) => ({
  async open(question) {
    client = await (await sdk()).open({ ...optionsOf(question), ...place(question.directory) });
  },
  async launch({ waitForSeat = 0, handles, keepSeat, ...question }) {
    if (handles) for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => signals++);
    const { licenseKey, vendorKey, label, namedUser, use: { product, ...use } } = optionsOf(question);
    const options = {
      ...use, ...place(question.directory), label, namedUser, waitForSeat: waitForSeat * 1000,
      onProblem: ({ message }) => globalThis.process?.stderr?.write(`${message}\n`),
      handleSignals: true, keepSeat: keepSeat === 1,
    };
    client = await (await sdk()).start(licenseKey, vendorKey, product, options);
    launched = true;
    for (const kind of KINDS) {
      client.on(kind, ({ text, position }) => heard.push(`${kind}${position ? ` ${position}` : ""}: ${text}`));
    }
  },
});

function optionsOf({ op, directory, licenseKey, vendorKey, modules = "", chargeWay, label, user, ...use }) {
  use.modules = modules.split(",").filter(Boolean);
  return { licenseKey, vendorKey, label, namedUser: user, use: chargeWay ? { ...use, chargeWay } : use };
}

function codeOf(error, op) {
  if (error instanceof RangeError) return op === "open" || op === "feature" ? "BAD_OPTION" : "BAD_COUNT";
  return NAMES[error.code] ?? error.code ?? "INTERNAL";
}

const validity = ({ reason }) => (reason ? { valid: 0, reason: codeOf(reason), text: reason.message } : { valid: 1 });

const operations = {
  async time({ module, count }) {
    const times = [];
    for (let i = 0; i < count; i++) times.push(await microseconds(() => client.add(module)));
    return { nanoseconds: times.sort((a, b) => a - b)[count >> 1] * 1000 };
  },
  checkIn: async () => void (await client.checkIn()),
  valid: () => validity(client),
  async feature({ module }) {
    features[module] = [...(features[module] ?? []), await client.feature(module)];
  },
  featureValid: ({ module }) => validity(features[module].slice(-1)[0]),
  featureAdd: ({ module, count }) => features[module].slice(-1)[0].add(count),
  closeFeature: ({ module }) => features[module].pop().close(),
  end: () => client.close(),
  exit: () => process.exit(0),
  start() { // the background work runs by itself once there was a check-in
    for (const kind of KINDS) client.on(kind, () => events.push(kind));
    client.getGrant().catch(() => undefined);
  },
  events: () => ({ events: events.splice(0).join(",") }),
  heard: () => ({ events: heard.splice(0).join("|") }),
  handled: () => ({ signals }),
  hold: ({ module, count }) => client.adder(3_600_000).add(module, count),
  throw: () => new Promise(() => setTimeout(() => {
    throw new Error("nothing catches this");
  })),
  add: ({ module, count }) => client.add(module, count),
  addCode: async ({ module, code }) => ({ counted: Number(await client.addCode(module, code)) }),
  async adder({ module, count }) {
    const adder = client.adder();
    try {
      for (let i = 0; i < count; i++) await adder.add(module);
    } finally {
      await adder.close();
    }
  },
  send: () => client.send(),
  release: () => client.release(),
  close: () => client.close().then(() => ({ threads: 0 })), // the SDK starts a thread only while a program exits
  grant() {
    const { grant } = client;
    if (!grant) throw Object.assign(new Error("there is no grant"), { code: "no-license" });
    const values = Object.keys(grant.values).sort().map((name) => `${name}=${grant.values[name]}`).join(",");
    return {
      item: grant.item, edition: grant.edition, values, activeUntil: seconds(grant.activeUntil),
      updatesUntil: seconds(grant.updatesUntil), borrowFor: grant.borrowFor / 1000, every: grant.every ?? "",
      borrowed: Number(grant.borrowed), deviceLicense: Number(grant.deviceLicense),
    };
  },
  remaining: () => ({ remaining: client.remaining ?? -1, left: client.left === Infinity ? -1 : client.left }),
  borrow: async ({ until }) => void (await client.borrow(new Date(until * 1000))),
  wait(question) {
    const mine = (waiting = { positions: [], granted: 0 });
    client.checkIn({ waitForSeat: question.seconds * 1000, onPosition: (position) => mine.positions.push(position) })
      .then(() => (mine.granted = 1), (error) => (mine.error = error));
  },
  waiting() {
    if (waiting.error) throw waiting.error;
    return { positions: waiting.positions.join(","), granted: waiting.granted };
  },
  ownCode: () => ({ code: client.deviceCode }),
};
