import { Fields, bytesOf } from "./fields";
import {
  BlobOptions, DeliveryOptions, EnqueueOptions, JobOptions, Priority, QueueOptions, Schedule,
  SetOptions, WorkflowOptions,
} from "./options";
import * as raw from "./raw";
import { Status, Tag } from "./raw";
import { FIRST_BYTES, Outcome, Result, first, keep, must, textOf } from "./results";
import { Writer } from "./streams";

/** A new blob. Without `setBlob`, the blob is discarded. */
export class BlobWriter extends Writer {}

/** Creates a blob. Write its content, and then pass it to `setBlob`. */
export function createBlob<K>(key: K, options: BlobOptions = {}): Result<BlobWriter> {
  const name = bytesOf(key);
  const fields = new Fields()
    .text(Tag.ContentType, options.contentType)
    .text(Tag.FileName, options.fileName);
  const handle = raw.blobCreate(name, name.byteLength, fields.buffer, fields.length);
  return new Result<BlobWriter>(handle, new BlobWriter(handle));
}

function deliveryFields(options: DeliveryOptions): Fields {
  return new Fields()
    .number(Tag.DelayMs, options.delay)
    .text(Tag.PartitionKey, options.partitionKey)
    .text(Tag.FairnessKey, options.fairnessKey);
}

function queueFields(options: QueueOptions): Fields {
  const fields = deliveryFields(options).text(Tag.OrderingKey, options.orderingKey);
  if (options.priority != Priority.Inherited) fields.putNumber(Tag.Priority, options.priority);
  return fields;
}

export class CommitResult {
  /** False if a condition was not met. The batch then has no effect. */
  committed: bool = false;
  /** 0 in a transaction, which commits at the end of the invocation. */
  revision: i64 = 0;
  /** Index of the condition that was not met, or -1. */
  failedCondition: i32 = -1;
}

/** Opens an empty batch. */
export function batch(): Batch {
  return new Batch(must(raw.batchOpen()));
}

/** Writes and conditions that take effect together or not at all. */
export class Batch {
  constructor(private handle: i32) {}

  requireAbsent<K>(key: K): Outcome {
    return this.requireRevision<K>(key, -1);
  }

  requirePresent<K>(key: K): Outcome {
    return this.requireRevision<K>(key, -2);
  }

  requireRevision<K>(key: K, revision: i64): Outcome {
    const name = bytesOf(key);
    return new Outcome(raw.batchRequire(this.handle, name, name.byteLength, revision));
  }

  commit(): Result<CommitResult> {
    const outcome = memory.data(8);
    const code = raw.batchCommit(this.handle, outcome);
    return code == Status.ConditionFailed
      ? new Result<CommitResult>(0, { failedCondition: load<i32>(outcome) })
      : new Result<CommitResult>(code, { committed: true, revision: load<i64>(outcome) });
  }

  discard(): void {
    raw.close(this.handle);
  }

  /** Writes a value. */
  set<K, V>(key: K, value: V, options: SetOptions = {}): Outcome {
    const name = bytesOf(key), bytes = bytesOf(value);
    const fields = new Fields()
      .number(Tag.LifetimeMs, options.lifetime)
      .number(Tag.ExpiresAtMs, options.expiresAt);
    return new Outcome(raw.kvSet(
      this.handle, name, name.byteLength, bytes, bytes.byteLength, fields.buffer, fields.length
    ));
  }

  /** Deletes a key, if it exists. */
  remove<K>(key: K): Outcome {
    const name = bytesOf(key);
    return new Outcome(raw.kvDelete(this.handle, name, name.byteLength));
  }

  /** Makes a blob the value of its key. */
  setBlob(blob: BlobWriter, lifetime: i64 = 0): Outcome {
    const fields = new Fields().number(Tag.LifetimeMs, lifetime);
    return new Outcome(raw.blobSet(this.handle, blob.handle, fields.buffer, fields.length));
  }

  /** Sends a message after the commit. The manifest must list the target under `sends`. */
  enqueue<V>(target: string, payload: V, options: EnqueueOptions = {}): Outcome {
    const to = bytesOf(target), bytes = bytesOf(payload), debounce = options.debounce;
    const fields = queueFields(options).text(Tag.IdempotencyKey, options.idempotencyKey);
    if (debounce) {
      fields
        .text(Tag.DebounceKey, debounce.key)
        .number(Tag.DebounceQuietMs, debounce.quiet)
        .number(Tag.DebounceMaxMs, debounce.longest);
    }
    return new Outcome(raw.messageSend(
      this.handle, to, to.byteLength, bytes, bytes.byteLength, fields.buffer, fields.length
    ));
  }

  /** Enqueues a job, and returns its id. The manifest must list the target under `sends`. */
  enqueueJob<V>(target: string, payload: V, options: JobOptions = {}): Result<string> {
    const to = bytesOf(target), bytes = bytesOf(payload);
    const fields = queueFields(options)
      .text(Tag.Then, options.then)
      .text(Tag.OnFailure, options.onFailure);
    const code = raw.jobEnqueue(
      this.handle, to, to.byteLength, bytes, bytes.byteLength, fields.buffer, fields.length,
      first, FIRST_BYTES
    );
    return new Result<string>(code, textOf(keep(code)));
  }

  /** Sets or replaces a timer that starts a function of the same app. */
  setTimer<V>(name: string, target: string, payload: V, schedule: Schedule): Outcome {
    const timer = bytesOf(name), to = bytesOf(target), bytes = bytesOf(payload);
    const fields = new Fields()
      .number(Tag.AtMs, schedule.at)
      .number(Tag.IntervalMs, schedule.every)
      .text(Tag.Cron, schedule.cron);
    if (schedule.after != 0 || fields.length == 0) fields.putNumber(Tag.DelayMs, schedule.after);
    fields
      .text(Tag.Zone, schedule.zone)
      .number(Tag.Misfire, schedule.misfire)
      .number(Tag.Overlap, i64(schedule.overlap));
    return new Outcome(raw.timerSet(
      this.handle, timer, timer.byteLength, to, to.byteLength, bytes, bytes.byteLength,
      fields.buffer, fields.length
    ));
  }

  /** Deletes a timer, if it exists. */
  deleteTimer(name: string): Outcome {
    const timer = bytesOf(name);
    return new Outcome(raw.timerDelete(this.handle, timer, timer.byteLength));
  }

  /** Starts a workflow that is listed under `sends`, and returns its id. The input is JSON or empty. */
  startWorkflow(target: string, input: string, options: WorkflowOptions = {}): Result<string> {
    const to = bytesOf(target), bytes = bytesOf(input);
    const fields = deliveryFields(options)
      .text(Tag.Id, options.id)
      .number(Tag.Restart, i64(options.restart));
    const code = raw.workflowStart(
      this.handle, to, to.byteLength, bytes, bytes.byteLength, fields.buffer, fields.length,
      first, FIRST_BYTES
    );
    return new Result<string>(code, textOf(keep(code)));
  }

  /** Sends an event to a running workflow. The data is JSON or empty. */
  signalWorkflow(target: string, id: string, name: string, data: string = ""): Outcome {
    const to = bytesOf(target), workflow = bytesOf(id), event = bytesOf(name), bytes = bytesOf(data);
    return new Outcome(raw.workflowSignal(
      this.handle, to, to.byteLength, workflow, workflow.byteLength, event, event.byteLength,
      bytes, bytes.byteLength
    ));
  }

  /** Cancels a workflow. */
  cancelWorkflow(target: string, id: string): Outcome {
    const to = bytesOf(target), workflow = bytesOf(id);
    return new Outcome(raw.workflowCancel(this.handle, to, to.byteLength, workflow, workflow.byteLength));
  }
}

// Writes with the handle 0 join the function's transaction, or commit at once with `commit: immediate`.
const direct = new Batch(0);

/** Writes a value. */
export function set<K, V>(key: K, value: V, options: SetOptions = {}): Outcome {
  return direct.set<K, V>(key, value, options);
}

/** Deletes a key, if it exists. */
export function remove<K>(key: K): Outcome {
  return direct.remove<K>(key);
}

/** Makes a blob the value of its key. */
export function setBlob(blob: BlobWriter, lifetime: i64 = 0): Outcome {
  return direct.setBlob(blob, lifetime);
}

/** Sends a message after the commit. The manifest must list the target under `sends`. */
export function enqueue<V>(target: string, payload: V, options: EnqueueOptions = {}): Outcome {
  return direct.enqueue<V>(target, payload, options);
}

/** Enqueues a job, and returns its id. The manifest must list the target under `sends`. */
export function enqueueJob<V>(target: string, payload: V, options: JobOptions = {}): Result<string> {
  return direct.enqueueJob<V>(target, payload, options);
}

/** Sets or replaces a timer that starts a function of the same app. */
export function setTimer<V>(name: string, target: string, payload: V, schedule: Schedule): Outcome {
  return direct.setTimer<V>(name, target, payload, schedule);
}

/** Deletes a timer, if it exists. */
export function deleteTimer(name: string): Outcome {
  return direct.deleteTimer(name);
}

/** Starts a workflow that is listed under `sends`, and returns its id. The input is JSON or empty. */
export function startWorkflow(
  target: string, input: string, options: WorkflowOptions = {}
): Result<string> {
  return direct.startWorkflow(target, input, options);
}

/** Sends an event to a running workflow. The data is JSON or empty. */
export function signalWorkflow(target: string, id: string, name: string, data: string = ""): Outcome {
  return direct.signalWorkflow(target, id, name, data);
}

/** Cancels a workflow. */
export function cancelWorkflow(target: string, id: string): Outcome {
  return direct.cancelWorkflow(target, id);
}
