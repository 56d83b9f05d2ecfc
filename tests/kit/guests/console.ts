/**
 * An interactive console for experimenting with guests (a lab's containers or virtual machines). It reads commands from
 * standard input.
 *
 * @module
 */
import process from "node:process";
import { createInterface } from "node:readline/promises";
import type { Guests } from "./guests.ts";
import type { Link } from "./network.ts";
import { bringBaton } from "./tested.ts";

const HELP = `N COMMAND     runs a command of bash in guest N
on N, off N   switches a guest on, pulls its power
cut LINK N    cuts guest N off from a link: interconnect or mirror
heal          heals all links
end           ends the guests`;

/** Executes the commands that it reads on the guests, until `end`. */
export async function consoleOfGuests(guests: Guests): Promise<void> {
  await bringBaton(guests, "baton");
  console.log(
    `${guests.all.length} guests are up; /host is ${guests.directory}, with the program baton.\n${HELP}`,
  );
  const lines = createInterface({ input: process.stdin });
  for await (const line of lines) {
    if (line.trim() === "end") break;
    try {
      await obey(guests, line.trim());
    } catch (error) {
      console.log((error as Error).message);
    }
  }
  lines.close();
}

async function obey(guests: Guests, line: string): Promise<void> {
  const [, word = "", rest = ""] = /^(\S+)\s*(.*)$/.exec(line) ?? [];
  const guest = (text: string) => {
    const found = guests.all.find(({ number }) => String(number) === text);
    if (found === undefined) throw new Error(`there is no guest ${text}\n${HELP}`);
    return found;
  };
  if (word === "on") await guest(rest).start();
  else if (word === "off") await guest(rest).pullPower();
  else if (word === "heal") await guests.network.heal();
  else if (word === "cut") {
    const [link = "", number = ""] = rest.split(" ");
    if (link !== "interconnect" && link !== "mirror") throw new Error(HELP);
    await guests.network.cut(link satisfies Link, guest(number).number);
  } else if (word !== "") {
    const { status, out, err } = await guest(word).try(rest, 600_000);
    console.log(`${out}${err}${status === 0 ? "" : `ended with ${status}`}`.trimEnd());
  }
}
