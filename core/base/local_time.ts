/**
 * Formats wall clock times for people, in this machine's time zone and with the zone's offset.
 *
 * @module
 */

/** Returns a time with its date and zone: `2026-01-02 12:04:05 +09:00`, or `2026-01-02 03:04:05 UTC`. */
export function localTime(time: string | number | Date, zoneMinutes?: number): string {
  const { date, clock, zone } = partsOf(time, zoneMinutes);
  return `${date} ${clock.slice(0, 8)} ${zone}`;
}

/** Returns the time of day with its zone: `12:04:05 +09:00`. */
export function localClock(time: string | number | Date, zoneMinutes?: number): string {
  const { clock, zone } = partsOf(time, zoneMinutes);
  return `${clock.slice(0, 8)} ${zone}`;
}

/**
 * Returns the time of day with milliseconds, for lines below or beside something that names the zone: `12:04:05.678`.
 */
export function bareClock(time: string | number | Date, zoneMinutes?: number): string {
  return partsOf(time, zoneMinutes).clock;
}

/** `zoneMinutes` is the offset from UTC. Default: this machine's offset at that time. */
function partsOf(time: string | number | Date, zoneMinutes?: number): { date: string; clock: string; zone: string } {
  const at = new Date(time);
  const aheadMinutes = zoneMinutes ?? -at.getTimezoneOffset();
  const [date = "", clock = ""] = new Date(at.getTime() + aheadMinutes * 60_000).toISOString().slice(0, 23).split("T");
  if (aheadMinutes === 0) return { date, clock, zone: "UTC" };
  const two = (value: number) => String(value).padStart(2, "0");
  const minutes = Math.abs(aheadMinutes);
  const zone = `${aheadMinutes < 0 ? "-" : "+"}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
  return { date, clock, zone };
}
