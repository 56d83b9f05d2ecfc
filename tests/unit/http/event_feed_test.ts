import assert from "node:assert/strict";
import type { JournalLine, JournalListener } from "../../../core/agent/journal.ts";
import { EventFeed } from "../../../core/http/event_feed.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";

/** Returns an event feed, a function that adds lines to its journal, and clients that collect the text they receive. */
function feedOf(before = 0) {
  let add: JournalListener = () => {};
  const line = (n: number) => ({ text: `line ${n}` }) as unknown as JournalLine;
  const recent = () => Array.from({ length: before }, (_, index) => line(index + 1));
  const feed = new EventFeed({ recent, onLine: (listener) => void (add = listener) });
  const open = async (id?: string) => {
    const reader = feed.open(id).getReader();
    const next = async () => new TextDecoder().decode((await reader.read()).value);
    assert.equal(await next(), "retry: 2000\n\n");
    return { next, close: () => reader.cancel() };
  };
  return { feed, open, tell: (n: number) => add(line(n)) };
}

const textsIn = (events: string) => [...events.matchAll(/"text":"([^"]*)"/g)].map(([, text]) => text);
const idIn = (events: string) => [...events.matchAll(/^id: (.*)$/gm)].at(-1)![1]!;

timerTest("events: a client gets the lines after it connects, and simultaneous lines in one piece", async () => {
  const { open, tell: addLines } = feedOf(2);
  const client = await open();
  const other = await open();
  addLines(3);
  addLines(4);
  const events = await client.next();
  assert.match(events, /^id: \w{8}\.3\ndata: \{"text":"line 3"\}\n\nid: \w{8}\.4\ndata: \{"text":"line 4"\}\n\n$/);
  assert.equal(await other.next(), events);
  await Promise.all([client.close(), other.close()]);
});

timerTest("events: a client that reconnects gets what it has missed, or a notice if it was away too long", async () => {
  const { open, tell: addLines } = feedOf();
  const client = await open();
  addLines(1);
  const id = idIn(await client.next());
  await client.close();
  addLines(2);
  const again = await open(id);
  assert.deepEqual(textsIn(await again.next()), ["line 2"]);
  await again.close();
  for (let count = 3; count < 1_010; count++) addLines(count);
  for (const lost of [id, "00000000.1", id.replace(/\d+$/, "5000"), "x"]) {
    const late = await open(lost);
    const events = await late.next();
    assert.match(events, /^event: gap\ndata: \{\}\n\nid: /, lost);
    assert.deepEqual([textsIn(events).length, textsIn(events).at(-1)], [1_000, "line 1009"]);
    await late.close();
  }
});

timerTest("events: a slow client has no queue, and misses nothing", async () => {
  const { open, tell: addLines } = feedOf();
  const client = await open();
  for (let count = 1; count <= 3; count++) {
    addLines(count);
    await sleep(150);
  }
  const texts: (string | undefined)[] = [];
  while (texts.length < 3) texts.push(...textsIn(await client.next()));
  assert.deepEqual(texts, ["line 1", "line 2", "line 3"]);
  await client.close();
});

timerTest("events: all streams end at once, even unread ones, and leave no timers", async () => {
  const { feed, open, tell: addLines } = feedOf();
  const client = await open();
  addLines(1);
  const id = idIn(await client.next());
  const unread = feed.open().getReader();
  // This line is still being collected.
  addLines(2);
  feed.endAll();
  assert.equal(await client.next(), "");
  assert.equal((await unread.read()).done, true);
  addLines(3);
  const again = await open(id);
  assert.deepEqual(textsIn(await again.next()), ["line 2", "line 3"]);
  await again.close();
});

// The runner fails a test that leaves a timer behind.
timerTest("events: no timer outlives the last client, however many lines have come", async () => {
  const { open, tell: addLines } = feedOf();
  const client = await open();
  addLines(1);
  addLines(2);
  await client.close();
  addLines(3);
});

timerTest("events: nothing piles up for a client that has stopped reading", async () => {
  const { open, tell: addLines } = feedOf();
  const [slow, quick] = [await open(), await open()];
  const first = slow.next();
  for (const number of [1, 2, 3]) {
    addLines(number);
    await quick.next();
  }
  assert.deepEqual([textsIn(await first), textsIn(await slow.next())], [["line 1"], ["line 2", "line 3"]]);
  await Promise.all([slow.close(), quick.close()]);
});

timerTest("events: other work can run while many clients are being served", async () => {
  const { feed, open, tell: addLines } = feedOf();
  const clients = await Promise.all(Array.from({ length: 1_000 }, () => open()));
  let served = 0;
  const reads = clients.map(({ next }) => next().then(() => served++));
  addLines(1);
  await reads[0];
  const atFirst = served;
  await Promise.all(reads);
  feed.endAll();
  assert.ok(atFirst < clients.length, `${atFirst} at once`);
});

timerTest("events: a client that comes back and has missed nothing gets nothing twice", async () => {
  const { feed, open, tell: addLines } = feedOf();
  const client = await open();
  addLines(1);
  const again = await open(idIn(await client.next()));
  addLines(2);
  assert.deepEqual(textsIn(await again.next()), ["line 2"]);
  feed.endAll();
});

timerTest("events: clients are served 50 at a time, so that many of them delay no heartbeat", async () => {
  const { feed, open, tell: addLines } = feedOf();
  const clients = await Promise.all(Array.from({ length: 120 }, () => open()));
  let served = 0;
  const reads = clients.map((client) => client.next().then(() => served += 1));
  addLines(1);
  await reads[0];
  const inFirstTurn = served;
  await Promise.all(reads);
  feed.endAll();
  assert.deepEqual([inFirstTurn, served], [50, 120]);
});
