/**
 * muster for React Native: `start` a client with a storage of the app, and count. Or `open` one, and check in yourself.
 */

import "./mobile/globals.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { AppState } from "react-native";
import { type Bytes, hex, utf8 } from "./bytes.js";
import { type CheckOptions as CommonCheckOptions, checkBy, type Way } from "./check.js";
import { Client, checkProduct, forOthers, type Options as CommonOptions } from "./client.js";
import { deviceCodeOf, namedDevice, NO_PROJECT, type Owner, ownerOf } from "./devicelicense.js";
import type { Diagnosis } from "./diagnosis.js";
import { checkGlobals } from "./mobile/globals.js";
import {
  checkStorage, type KeyValueStorage, KeyValueStore, notePlace, noteUser, othersWithUsage, placeOf,
} from "./mobile/storage.js";
import { inTurn, type Platform } from "./platform.js";
import type { Shelf } from "./purchase.js";
import { withRemedies } from "./shelf.js";
import { type StartOptions as CommonStartOptions, startWith } from "./start.js";
import { userIn } from "./user.js";

export * from "./public.js";
export type { KeyValueStorage };

export interface AppOptions {
  /** Where the license state is kept. */
  storage: KeyValueStorage;
  /** The bundle id on iOS, the application id on Android. A project may allow only certain ones. */
  applicationId?: string;
  /**
   * An id of this phone that others can't guess, such as `ANDROID_ID`, or on iOS a random one in the keychain, stored
   * for this device only. The phone keeps its seat then as long as the id stays, and a backup on another phone is
   * another device. The server gets a hash of it. `identifierForVendor` changes when the vendor's last app is deleted.
   */
  deviceId?: string;
  /**
   * Milliseconds since the phone started, sleep included, from a native module. Without it, people can make a grant
   * last longer offline by setting the clock back while the app is not running.
   */
  bootClock?: () => number;
}

export interface Options extends CommonOptions, AppOptions {}
export interface StartOptions extends CommonStartOptions, AppOptions {}
export interface CheckOptions extends CommonCheckOptions, Partial<AppOptions> {}

/**
 * Licenses an app in one call. It checks in unless a stored grant is valid, renews and sends while the app runs, and
 * sends what waits when the app leaves the screen.
 */
export async function start(
  licenseKey: string,
  vendorKey: string | string[],
  product: string,
  options: StartOptions,
): Promise<Client> {
  const { storage, applicationId, deviceId, bootClock, ...common } = { ...options };
  const opener = (opened: CommonOptions) => open({ ...opened, storage, applicationId, deviceId, bootClock });
  checkStorage(storage);
  return startWith(opener, withRemedies(shelfIn(storage), common.onProblem), licenseKey, vendorKey, product, common);
}

const shelfIn = (storage: KeyValueStorage | undefined): Shelf => ({
  getItem: (name) => storage?.getItem(`muster.${name}`),
  setItem: (name, text) => storage?.setItem(`muster.${name}`, text),
});

/** Opens the license state of a product and a project. It does not wait for a server. */
export async function open(options: Options): Promise<Client> {
  checkGlobals();
  const { applicationId, bootClock = () => 0 } = options;
  const booted = bootClock();
  if (!Number.isFinite(booted) || booted < 0) {
    throw new TypeError(`bootClock returned ${booted}: it has to return a number of milliseconds, without a promise`);
  }
  const client = await openOwn({ ...options, use: { validation: applicationId, ...options.use } });
  const subscription = AppState.addEventListener("change", (state) => {
    // In the background, timers may stand still at once.
    if (state === "background") void client.send().catch(() => undefined); // it is `problem` in any case
    else if (state === "active") client.wake();
  });
  const close = client.close.bind(client);
  client.close = (wait) => {
    subscription.remove();
    return close(wait);
  };
  return client;
}

const platformOf = (store: KeyValueStore, { bootClock = () => 0 }: Options): Platform =>
  ({ store, deployment: "mobile", bootClock, machine: [], turn: inTurn() });

/** Opens the state of the phone, or of its user. Each user has a separate state [USER-1]. */
async function openOwn(options: Options): Promise<Client> {
  const [named, plain] = [userIn(options), await findStore(options)];
  const store = named ? await noteUser(plain, named.uuid) : plain;
  const user = named && { name: named.name, device: (await plain.load()).uuid };
  const sendOthers = () => sendOthersOf(options, plain, store).catch(() => undefined); // the next call tries again
  const client = await Client.start(options, { ...platformOf(store, options), user, sendOthers });
  if (!namedDevice(options.licenseKey)) void sendOthers();
  return client;
}

/** Sends the usage that other users have left, or the app without a user. */
async function sendOthersOf(options: Options, plain: KeyValueStore, own: KeyValueStore): Promise<void> {
  for (const store of await othersWithUsage(plain, own)) {
    await (await Client.start(forOthers(options), platformOf(store, options))).close();
  }
}

/** With a `deviceId`, all states of a phone have the same client UUID. */
async function findStore(options: Options): Promise<KeyValueStore> {
  const usual = storeOf(ownerOf(options.licenseKey), options.use.product, options);
  if (options.deviceId) return usual;
  const named = namedDevice(options.licenseKey);
  if (named) return placeOf(usual, named);
  await notePlace(usual, (await usual.load()).uuid);
  return usual;
}

/**
 * The code for which a device license is issued. It needs no key and no network. Give it the same `storage` and
 * `deviceId` as `start`.
 */
export async function deviceCode(product: string, options: AppOptions): Promise<string> {
  checkGlobals();
  checkProduct(product);
  return deviceCodeOf((await storeOf(NO_PROJECT, product, { ...options }).load()).uuid, []);
}

/** The key does not depend on addresses or passwords, so the device stays the same when they change. */
function storeOf({ organization, project }: Owner, product: string, { storage, deviceId }: AppOptions): KeyValueStore {
  const uuid = deviceId ? (sha256(utf8(`muster device v1\0${deviceId}`)).slice(0, 16) as Bytes) : undefined;
  const owner = [product, organization, project, uuid ? hex(uuid) : ""].join("\0");
  return new KeyValueStore(storage, `muster-${hex(sha256(utf8(owner))).slice(0, 16)}`, uuid);
}

const LOCAL = "For a server in the local network, allow the app to access that network in the phone's settings " +
  "(it needs NSLocalNetworkUsageDescription on iOS, and ACCESS_LOCAL_NETWORK from Android 17). " +
  "If the Wi-Fi has no internet, turn off mobile data";

/** React Native does not tell an app why a request has failed. */
const appWay: Way = {
  steps: () => ["http"],
  fault: (_, { transport, hostPort }) => ({
    name: "http",
    what: `${hostPort} can't be reached from this app`,
    remedy: transport === "http"
      ? `check the network, and ask the operator for an https address: phones refuse plain http by default. ${LOCAL}`
      : `check the network, and that the phone trusts the server's certificate. ${LOCAL}`,
  }),
};

/**
 * Tests each address of a license key step by step. It takes no seat and counts nothing. A failed step is no error.
 * A device license is tested against the device in `storage`.
 */
export async function check(licenseKey: string, options: CheckOptions = {}): Promise<Diagnosis> {
  checkGlobals();
  const { storage, applicationId, deviceId, bootClock, ...common } = options;
  const opener = (opened: CommonOptions) =>
    open({ ...opened, storage: storage as KeyValueStorage, deviceId, bootClock }); // it says if that is missing
  const asked = { deployment: "mobile", validation: applicationId, ...common };
  return checkBy(appWay, opener, withRemedies(shelfIn(storage)), licenseKey, asked);
}
