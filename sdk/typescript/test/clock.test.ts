// Lower bounds of the time that always hold. [CLI-11]

import fc from "fast-check";
import { expect, test } from "vitest";
import { ServerClock } from "../src/clock.js";
import type { Times } from "../src/state.js";

const DAY = 86_400_000;
const HOUR = DAY / 24;
const START = Date.UTC(2026, 0, 1);

/** A device whose wall clock people set, and which is restarted. */
class Device {
  wall = START;
  running = 0;
  kept: Times = { heard: 0, wall: 0, boot: 0, seen: 0 };
  clock = this.restart();

  restart(): ServerClock {
    this.running = 0;
    const clock = new ServerClock(() => 0, () => this.running, () => this.wall);
    this.kept = clock.sync(this.kept);
    return (this.clock = clock);
  }
  pass(ms: number): void {
    this.wall += ms;
    this.running += ms;
  }
  keep = () => void (this.kept = this.clock.sync(this.kept));
}

test("whatever is done to the wall clock, time that was seen and kept does not come back", () => {
  const step = fc.oneof(
    fc.integer({ min: 0, max: 3 * DAY }).map((ms) => (d: Device) => d.pass(ms)),
    fc.integer({ min: -400 * DAY, max: 400 * DAY }).map((ms) => (d: Device) => void (d.wall += ms)),
    fc.constant((d: Device) => void d.restart()),
  );
  fc.assert(fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
    const device = new Device();
    device.clock.hear(START);
    device.keep();
    for (const act of steps) {
      const before = device.clock.now();
      device.keep();
      act(device);
      expect(device.clock.now()).toBeGreaterThanOrEqual(before);
    }
  }));
});

test("a wall clock that is wrong, but runs, does no harm once the server was heard", () => {
  const device = new Device();
  device.wall += 365 * DAY;
  device.clock.hear(START);
  device.keep();
  device.pass(DAY);
  device.restart();
  expect(device.clock.now()).toBe(START + DAY);
});

test("where the device has a clock that nobody can set, the wall clock says nothing once the server was heard", () => {
  let [up, wall] = [HOUR, START - 365 * DAY]; // a device without a battery for its clock
  const start = () => new ServerClock(() => up, () => up, () => wall);
  const [clock, other] = [start(), start()];
  clock.hear(START);
  let kept = other.sync(clock.sync({ heard: 0, wall: 0, boot: 0, seen: 0 }));
  [up, wall] = [up + HOUR, START + 30 * DAY];
  expect(clock.now()).toBe(START + HOUR);
  kept = other.sync(kept); // another process, which has not heard the server, goes by the wall clock
  expect(kept.seen).toBeGreaterThan(START + 30 * DAY);
  kept = clock.sync(kept);
  expect([kept.seen, clock.now()]).toEqual([START + HOUR, START + HOUR]);
  other.hear(START + HOUR + 5);
  clock.sync(other.sync(kept));
  expect(clock.now()).toBe(START + HOUR + 5);
});

test("a process that keeps its state often does not lose time", () => {
  let up = HOUR;
  const clock = new ServerClock(() => up, () => up, () => START);
  clock.hear(START);
  let kept = clock.sync({ heard: 0, wall: 0, boot: 0, seen: 0 });
  for (let n = 0; n < 1000; n++) {
    up += 1.5;
    kept = clock.sync(kept);
  }
  expect(kept.seen).toBe(START + 1500);
});

test("in a page, the server corrects a clock that was set ahead, and is not believed a day back", () => {
  const device = new Device();
  device.clock.hear(START);
  device.keep();
  device.wall += 365 * DAY;
  device.keep();
  expect(device.clock.now()).toBe(START + 365 * DAY);
  expect(device.clock.hear(START + 1000)).toBe(true);
  expect(device.clock.now()).toBe(START + 1000);
  expect(device.clock.hear(START - 2 * DAY)).toBe(false);
  device.keep();
  device.restart();
  expect(device.clock.now()).toBe(START + 1000);
});

test("the server's newest word counts, also when it corrects an earlier one, and many corrections are one", () => {
  const device = new Device();
  device.clock.hear(START + 20 * HOUR);
  device.keep();
  expect(device.clock.hear(START)).toBe(true);
  device.keep();
  expect(device.clock.now()).toBe(START);
  device.restart();
  expect(device.clock.now()).toBe(START);
  expect(device.clock.hear(START - 5 * HOUR)).toBe(false);
});

test("the clock is set back at every start, and the program runs for a minute in the morning and in the evening", () => {
  const day = 10 * HOUR;
  let up = 0;
  const start = () => new ServerClock(() => up, () => 0, () => START);
  let clock = start();
  up = HOUR / 12;
  clock.hear(START);
  let kept = clock.sync({ heard: 0, wall: 0, boot: 0, seen: 0 });
  for (let n = 0; n < 6; n++) {
    for (up of [HOUR / 12, day]) {
      clock = start();
      kept = clock.sync(kept);
    }
  }
  expect(kept.seen - START).toBeGreaterThan(6 * day - HOUR);
  expect(kept.seen - START).toBeLessThan(6 * day + HOUR);
});

test("the device sleeps for a night while the program runs, and its clock is set back", () => {
  let [up, running] = [HOUR, 0];
  const clock = new ServerClock(() => Math.floor(up / 1000) * 1000, () => running, () => START);
  clock.hear(START);
  let kept = clock.sync({ heard: 0, wall: 0, boot: 0, seen: 0 });
  up += 8 * HOUR; // the running clock stands
  expect(clock.now() - START).toBeGreaterThan(8 * HOUR - 5000);
  for (let n = 0; n < 1000; n++) {
    [up, running] = [up + 500, running + 500];
    kept = clock.sync(kept);
  }
  expect(kept.seen - START).toBeLessThanOrEqual(8 * HOUR + 500_000); // rounded seconds do not add up
});

test("a run that reads the boot clock a little lower than the last one does not take that for a restart", () => {
  const start = (up: number) => new ServerClock(() => up, () => 0, () => START);
  const first = start(5 * HOUR);
  first.hear(START);
  const kept = first.sync({ heard: 0, wall: 0, boot: 0, seen: 0 });
  expect(start(5 * HOUR - 900).sync(kept).seen).toBe(START);
  const alone = start(5 * HOUR - 900);
  alone.resume(kept, START);
  expect(alone.now()).toBe(START);
});

test("an answer that has waited through a suspend does not set the clock back", () => {
  const device = new Device();
  device.clock.hear(START);
  const heard = device.clock.listen();
  device.wall += HOUR;
  expect([heard(START + 1), device.clock.now()]).toEqual([true, START + HOUR]);
});
