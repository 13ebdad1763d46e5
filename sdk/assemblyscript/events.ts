import { INVOCATION, all, bytesOf, field, find, numberOf, orEmpty } from "./fields";
import * as raw from "./raw";
import { Tag } from "./raw";
import { FIRST_BYTES, first, lookup, must, textOf } from "./results";

/** The cause of an invocation. */
export const enum Trigger { Host, Http, Rpc, KeySet, KeyDelete, Message, Timer, KeyExpired }

/** A key event, message or due timer. Members that do not apply to the trigger are empty or 0. */
export class Event {
  constructor(private fields: ArrayBuffer) {}

  /** The same in all attempts. */
  get id(): string { return textOf(find(this.fields, Tag.Id)); }
  get trigger(): Trigger { return i32(numberOf(find(this.fields, Tag.Trigger))); }
  /** Number of the attempt, from 1. */
  get attempt(): i32 { return i32(numberOf(find(this.fields, Tag.Attempt))); }
  /** Payload of a message or timer. */
  get payload(): ArrayBuffer { return orEmpty(find(this.fields, Tag.Payload)); }
  get key(): string { return textOf(this.keyBytes); }
  get keyBytes(): ArrayBuffer { return orEmpty(find(this.fields, Tag.Key)); }
  /** Revision of the commit that changed the key. */
  get revision(): i64 { return numberOf(find(this.fields, Tag.Revision)); }
  /** Value of the key. Null without `value: at_event`. */
  get value(): ArrayBuffer | null { return find(this.fields, Tag.Value); }
  /** Name of the timer. */
  get timer(): string { return textOf(find(this.fields, Tag.Name)); }
  /** The scheduled time of the timer. */
  get scheduled(): i64 { return numberOf(find(this.fields, Tag.AtMs)); }
  /** Number of the timer's skipped occurrences. */
  get missed(): i64 { return numberOf(find(this.fields, Tag.Missed)); }

  /** Returns the payload as UTF-8. */
  text(): string { return textOf(this.payload); }
}

/** Begins the next event of the invocation, to which later writes belong. Null after the last one. */
export function nextEvent(): Event | null {
  const fields = lookup(raw.eventNext(first, FIRST_BYTES));
  return fields ? new Event(fields) : null;
}

/** Returns all events of the invocation without beginning any. */
export function peekEvents(): Event[] {
  return all(field(INVOCATION, Tag.Events), Tag.Event).map<Event>((fields) => new Event(fields));
}

/** Discards the writes of the current event, which is retried. Needs `batch` in the manifest. */
export function failEvent(reason: string): void {
  const text = bytesOf(reason);
  must(raw.eventFail(text, text.byteLength));
}
