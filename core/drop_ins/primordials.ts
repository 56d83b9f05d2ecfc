/** The objects that every object of a thread inherits from. */
const SHARED = {
  "Object.prototype": Object.prototype,
  "Array.prototype": Array.prototype,
  "Function.prototype": Function.prototype,
  "String.prototype": String.prototype,
  "Promise.prototype": Promise.prototype,
  "RegExp.prototype": RegExp.prototype,
  "Set.prototype": Set.prototype,
  "AbortSignal.prototype": AbortSignal.prototype,
  "JSON": JSON,
  "Object": Object,
  "Promise": Promise,
} as const;

/** Saved before any plugin is loaded, because a plugin could replace them. */
const { defineProperty, getOwnPropertyDescriptor } = Object;

/**
 * Freezes the parts that carry the messages of this thread. A plugin that replaced one of them could get hold of
 * `port`, and answer for its neighbours.
 */
export function lockMessages(port: MessagePort): void {
  const carriers = [Event, EventTarget, MessageEvent, Map].map((each) => each.prototype);
  for (const object of [...carriers, Atomics, Reflect]) {
    for (const key of Reflect.ownKeys(object)) {
      const member = getOwnPropertyDescriptor(object, key)!;
      // Node's modules set constructors there when they are first loaded.
      if (key === "constructor" || !member.configurable) continue;
      defineProperty(object, key, { configurable: false, ...("value" in member ? { writable: false } : {}) });
    }
  }
  // The runtime assigns properties of each message, which would call a setter that is inherited.
  for (const key of Reflect.ownKeys(new MessageEvent("message"))) {
    if (key in MessageEvent.prototype) continue;
    const set = function (this: object, value: unknown) {
      defineProperty(this, key, { value, writable: true, enumerable: true, configurable: true });
    };
    defineProperty(MessageEvent.prototype, key, { set });
  }
  // The function is inherited, so a plugin could insert another one in between.
  defineProperty(port, "dispatchEvent", { value: EventTarget.prototype.dispatchEvent });
}

/** Detects whether a plugin has changed objects that all plugins of its host share. */
export class Primordials {
  readonly #before = Object.entries(SHARED).map(([name, object]) => [name, object, membersOf(object)] as const);

  /** Returns the name of a changed object, or undefined. */
  changed(): string | undefined {
    for (const [name, object, before] of this.#before) {
      const now = membersOf(object);
      if (now.size !== before.size) return name;
      for (const [key, value] of before) if (!now.has(key) || now.get(key) !== value) return `${name}.${String(key)}`;
    }
    return undefined;
  }
}

function membersOf(object: object): Map<PropertyKey, unknown> {
  const members = new Map<PropertyKey, unknown>();
  for (const key of Reflect.ownKeys(object)) {
    const { value, get } = getOwnPropertyDescriptor(object, key)!;
    members.set(key, value ?? get);
  }
  return members;
}
