import * as wv from "./waverless";
import { Misfire, Priority, Scan, Status, Trigger, invocation, request, response } from "./waverless";

const YEAR_2100: i64 = 4102444800000;
const HOUR = 3600000;

function keys(scan: Scan): string {
  let all = "";
  for (let entry = scan.next().unwrap(); entry; entry = scan.next().unwrap()) all += entry.key;
  return all;
}

export function save(): void {
  const text = request.text();
  wv.set("k/big", text).check();
  wv.set("k/empty", new ArrayBuffer(0)).check();
  wv.set("k/ü", "x", { lifetime: HOUR }).check();
  wv.set("k/at", Uint8Array.wrap(String.UTF8.encode("x🌍"), 1), { expiresAt: YEAR_2100 }).check();
  wv.set("k/gone", "x").check();
  wv.remove("k/gone").check();
  const blob = wv.createBlob("blob", { contentType: "text/x-test", fileName: "ü.txt" }).unwrap();
  blob.write("head").check();
  blob.write(text).check();
  wv.setBlob(blob, HOUR).check();
  const error = wv.set("undeclared", text).error!;
  assert(error.status == Status.PermissionDenied);
  response.write(error.message);
}

export function verify(): void {
  const big = wv.get("k/big").unwrap()!;
  assert(big.text() == request.text() && big.expiresAt == 0);
  assert(wv.get("k/empty").unwrap()!.text() == "" && wv.get("k/gone").unwrap() === null);
  assert(wv.get("k/ü").unwrap()!.expiresAt > Date.now());
  const many = wv.getMany(["k/empty", "k/gone", "k/at"]).unwrap();
  assert(many[0]!.text() == "" && many[1] === null && many[2]!.expiresAt == YEAR_2100);
  assert(keys(wv.scan("k/", { pageSize: 1 })) == "k/atk/bigk/emptyk/ü");
  assert(keys(wv.scanRange("k/at", "k/empty", { reverse: true, limit: 1 })) == "k/big");
  assert(keys(wv.scan("k/big", { keysOnly: true })) == "k/big");

  let batch = wv.batch();
  batch.requirePresent("k/big");
  batch.requireAbsent("k/empty");
  batch.set("seen/discarded", "batch");
  assert(batch.commit().unwrap().failedCondition == 1);
  batch = wv.batch();
  batch.requireRevision("k/big", big.revision);
  batch.set("seen/batch", "1");
  assert(batch.commit().unwrap().committed);
  wv.batch().discard();
  wv.createBlob("seen/discarded").unwrap().discard();
  const lock = wv.lock("k/lock").unwrap();
  assert(lock.epoch >= 0 && lock.revision > 0);
  lock.release();
  wv.lock("k/shared", true).check();

  assert(wv.openBlob("k/gone").unwrap() === null);
  const blob = wv.openBlob("blob").unwrap()!;
  assert(blob.contentType == "text/x-test" && blob.fileName == "ü.txt");
  assert(blob.length == big.value.byteLength + 4 && blob.revision == big.revision);
  blob.seek(3);
  assert(blob.read(new ArrayBuffer(1)).unwrap() == 1);
  response.write(blob.bytes().unwrap());
  blob.close();
}

export function dispatch(): void {
  wv.enqueue("receive", "retry");
  wv.enqueue("receive", "once", { idempotencyKey: "once", orderingKey: "order" });
  wv.enqueue("receive", "merged", { debounce: { key: "d", quiet: 1, longest: HOUR } });
  wv.enqueue("receive", "discarded", { delay: HOUR });
  const id = wv.enqueueJob("job", "", { priority: Priority.Low, fairnessKey: "ada", then: "receive" });
  assert(id.unwrap() != "");
  wv.setTimer("soon", "tick", "🌍", { after: 1 });
  wv.setTimer("far", "tick", "", { at: YEAR_2100 });
  wv.setTimer("leap", "tick", "", { cron: "0 3 29 2 *", zone: "UTC", misfire: Misfire.Skip });
  wv.setTimer("hourly", "tick", "", { every: HOUR, overlap: true });
  wv.startWorkflow("peer/approve", "40", { id: "named", restart: true });
  response.write(wv.startWorkflow("peer/approve", "0").unwrap());
}

export function decide(): void {
  wv.deleteTimer("hourly");
  wv.signalWorkflow("peer/approve", "named", "add", "2");
  wv.cancelWorkflow("peer/approve", request.text());
}

export function receive(): void {
  assert(wv.peekEvents()[0].trigger == Trigger.Message);
  for (let event = wv.nextEvent(); event; event = wv.nextEvent()) {
    wv.set("seen/" + event.text(), event.attempt.toString());
    if (event.text() == "retry" && event.attempt == 1) wv.failEvent("not yet");
  }
}

export function job(): void {
  assert(invocation.priority() == Priority.Low && invocation.attempt() == 1);
  wv.reportProgress(0.5, "half");
  wv.appendOutput("row 🌍");
  response.write(invocation.fairnessKey()!);
}

export function tick(): void {
  const event = wv.nextEvent()!;
  assert(event.trigger == Trigger.Timer && event.scheduled > 0 && event.missed == 0);
  wv.set("seen/" + event.timer, event.payload);
}

export function changed(): void {
  const event = wv.nextEvent()!;
  assert(event.trigger == Trigger.KeySet && event.revision > 0 && event.id != "");
  wv.set("seen/" + event.key, event.value!);
}

export function calls(): void {
  assert(wv.invoke("peer/missing", "").error!.status == Status.NotFound);
  assert(wv.invoke("reject", "").error!.status == Status.BadPayload);
  assert(wv.invoke("later", "").error!.retryAfter == 7000);
  assert(wv.invoke("peer/echo", "x", { idempotencyKey: "once" }).unwrap().status == 200);
  response.write(wv.invoke("peer/echo", request.bytes()).unwrap().text());
}

export function outbound(): void {
  assert(wv.fetch("GET", wv.config("unlisted")!, "").error!.status == Status.PermissionDenied);
  const url = wv.config("url")!;
  assert(wv.fetch("PUT", url, "ü").unwrap().text().unwrap() == "ü");
  const upload = wv.upload("PUT", url, { headers: [{ name: "X-In", value: "tea" }], timeout: HOUR }).unwrap();
  upload.write(request.bytes()).check();
  const reply = upload.finish().unwrap();
  assert(reply.status == 202 && reply.header("x-out") == "tea");
  assert(reply.headers.some((header) => header.value == "tea"));
  response.write(reply.bytes().unwrap());
}

export function web(): void {
  assert(invocation.app() == "guest" && invocation.functionName() == "web" && invocation.id() != "");
  assert(invocation.trigger() == Trigger.Http && request.method() == "PUT" && request.length() > 0);
  assert(request.subpath() == "/items/a%20b" && request.query() == "q=%C3%BC");
  assert(request.headers().some((header) => header.value == "tea"));
  assert(request.header("missing") === null && request.user() === null && !request.claims().length);
  assert(wv.config("empty") == "" && wv.config("missing") === null);
  assert(wv.secret("token").unwrap() == "geheim-ü");
  const before = invocation.remaining();
  wv.sleep(2);
  assert(invocation.remaining() < before);
  wv.log("logged 🌍");

  response.start(201, [
    { name: "X-Out", value: request.header("x-in")! },
    { name: "X-Random", value: Uint8Array.wrap(wv.random(8)).join("-") },
  ]);
  response.write(request.bytes());
  response.flush();
}

export function reject(): void {
  wv.fail(Status.BadPayload, "no such product");
}

export function later(): void {
  wv.retryLater(7000);
}

export function boom(): void {
  wv.set("seen/discarded", "panic");
  throw new Error("the order has no customer");
}
