// The program of docs/develop/react-native.md, for engines_test.go. A line is a command with words; the answer is what
// it returns, or its error.

import { onCode, startLicense } from "../../../examples/react-native/license.js";
import { check, deviceCode, open } from "@muster/client";
import { bootClock, changeAppState, serve } from "./native.js";
import storage from "./storage.js";

let client;
const notices = [];
const use = { product: "Reader", version: 3, validation: "com.example.scanner" };

const commands = {
  async start(licenseKey, vendorKey) {
    client = await startLicense(licenseKey, vendorKey, (text) => notices.push(text));
    return client.uuid;
  },
  async open(licenseKey, vendorKey, deviceId) {
    client = await open({ licenseKey, vendorKey, use, storage, deviceId, bootClock });
    return client.uuid;
  },
  async abort() {
    const controller = new AbortController();
    const call = client.checkIn(controller);
    setTimeout(() => controller.abort());
    return call.catch(({ name }) => name);
  },
  check: async (licenseKey, applicationId) => (await check(licenseKey, { applicationId })).summary,
  scan: (code) => onCode(client, code),
  adder: (count) => client.adder(86_400_000).add("QR", Number(count)),
  code: () => deviceCode("Reader", { storage }),
  ownCode: () => client.deviceCode,
  remaining: () => client.remaining,
  unsent: () => client.unsent,
  notices: () => notices.join(),
  state: changeAppState,
  close: () => client.close(),
  remove: (name) => delete globalThis[name],
};

serve(async (line) => {
  const [name, ...words] = JSON.parse(line);
  try {
    return String(await commands[name](...words));
  } catch (error) {
    return `error: ${error.message}`;
  }
});
