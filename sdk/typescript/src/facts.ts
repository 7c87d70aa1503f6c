/** Reads what tells this machine from others. Only Linux shows enough of it to a program without rights of its own. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { cpus } from "node:os";

const read = (path: string): string => {
  try {
    return readFileSync(path, "latin1").replaceAll("\0", "").trim();
  } catch {
    return "";
  }
};

const list = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder).sort() : []);

/** Differs with each start of the machine; "" outside of Linux. */
export const bootId = (): string => read("/proc/sys/kernel/random/boot_id");

/** How many disks or cards count. Each is one more chance to match the mark of another machine. */
const PARTS_MAX = 64;

/** All values of each fact: the operating system's id, the processor, the disks and the network cards. */
export function machineParts(): string[][] {
  if (process.platform !== "linux") return [];
  const disks = list("/sys/block").filter((disk) => read(`/sys/block/${disk}/removable`) !== "1");
  // Node's own list lacks cards that are down, as they are without a network.
  const cards = list("/sys/class/net").filter((name) => existsSync(`/sys/class/net/${name}/device`));
  return [
    [read("/etc/machine-id") || read("/var/lib/dbus/machine-id")],
    [cpus()[0]?.model ?? ""],
    disks.map(serialOf),
    cards.map((name) => read(`/sys/class/net/${name}/address`)).sort(),
  ].map((values) => values.filter(Boolean).slice(0, PARTS_MAX));
}

const serialOf = (disk: string): string =>
  ["device/wwid", "wwid", "device/serial", "serial"]
    .map((file) => read(`/sys/block/${disk}/${file}`))
    .find(Boolean) ?? "";
