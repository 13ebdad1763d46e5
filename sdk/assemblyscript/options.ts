import { Pair } from "./fields";

/** The order in which waiting work runs. */
export const enum Priority { Inherited = -1, Low = 0, Normal = 1, High = 2 }

/** Selects which of the missed occurrences of a timer run. */
export const enum Misfire { Last, Skip, All }

/** Set at most one option. By default, a key does not expire. */
export class SetOptions {
  lifetime: i64 = 0;
  expiresAt: i64 = 0;
}

export class ScanOptions {
  reverse: bool = false;
  /** Whether to load no values. The entries then have empty values. */
  keysOnly: bool = false;
  /** Maximum number of entries. */
  limit: i32 = 0;
  /** Number of entries that are read at once. */
  pageSize: i32 = 0;
}

export class BlobOptions {
  contentType: string | null = null;
  fileName: string | null = null;
}

/** Merges the waiting messages with one key into one run, which gets the last payload. */
export class Debounce {
  key: string = "";
  /** Time from the last message to the run. */
  quiet: i64 = 0;
  /** Longest time from the first message to the run. */
  longest: i64 = 0;
}

export class DeliveryOptions {
  /** Minimum time before the function runs. */
  delay: i64 = 0;
  /** Selects the partition in which the function runs. */
  partitionKey: string | null = null;
  /** Tenant or other group. Default: the key of the invocation. */
  fairnessKey: string | null = null;
}

export class QueueOptions extends DeliveryOptions {
  priority: Priority = Priority.Inherited;
  /** Messages with the same key are processed in order. */
  orderingKey: string | null = null;
}

export class EnqueueOptions extends QueueOptions {
  /** A second message with the same key is dropped. */
  idempotencyKey: string | null = null;
  /** Cannot be combined with `delay` or `orderingKey`. */
  debounce: Debounce | null = null;
}

export class JobOptions extends QueueOptions {
  /** Function that runs after the job has succeeded. */
  then: string | null = null;
  /** Function that runs after the job has failed. */
  onFailure: string | null = null;
}

export class WorkflowOptions extends DeliveryOptions {
  /** By default, the node creates an id. */
  id: string | null = null;
  /** Whether to replace a workflow with this id that has ended. */
  restart: bool = false;
}

/** Set one of the first four members. Without any, the timer is due at once. */
export class Schedule {
  at: i64 = 0;
  after: i64 = 0;
  every: i64 = 0;
  cron: string | null = null;
  /** Time zone of `cron`, such as `Europe/Berlin`. */
  zone: string | null = null;
  misfire: Misfire = Misfire.Last;
  /** Whether an occurrence can start while the previous one runs. */
  overlap: bool = false;
}

export class InvokeOptions {
  /** Repeated calls with the same key run once. */
  idempotencyKey: string | null = null;
  /** Selects the partition in which the function runs. */
  partitionKey: string | null = null;
}

export class FetchOptions {
  headers: Pair[] = [];
  /** The deadline of the invocation applies in any case. */
  timeout: i64 = 0;
}
