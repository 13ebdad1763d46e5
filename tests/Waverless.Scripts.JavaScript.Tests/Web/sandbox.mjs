// The app of WebApiTests. The functions in this file test where scripts differ from Node.js.
import { equal, fails, utf8 } from "./assert.mjs";

export * from "./generated.mjs";
export * from "./standard.mjs";

export async function refusals(server) {
  const { subtle } = crypto;
  await fails(() => fetch(server, { timeout: 5 }), /^TypeError: .*'timeout'.*AbortSignal.timeout/);
  await fails(() => fetch(server, { integrity: "sha256-x" }), /'integrity' of a request is not supported/);
  await fails(() => fetch(server, { cache: "only-if-cached" }), /'cache' of a request supports only/);
  await fails(() => fetch(server, { method: "POST", body: { a: 1 } }), /JSON.stringify/);
  await fails(() => new Response(Object.create(null)), /JSON.stringify/);
  await fails(() => new Response("", { statusCode: 404 }), /'statusCode'.*Use status/);
  await fails(() => new Response("a").body.getReader(), /^NotSupportedError: .*stream/);
  await fails(() => new Response("a").formData(), /^NotSupportedError: FormData/);
  const packed = await fetch(`${server}/gzip`, { method: "POST", body: "packed" });
  await fails(() => packed.text(), /^NotSupportedError: .*Content-Encoding: gzip/);
  await fails(() => new TextDecoder("shift_jis"), /^RangeError: .*"shift_jis".*utf-8/);
  await fails(() => subtle.encrypt(), /^NotSupportedError: crypto.subtle.encrypt/);
  await fails(() => subtle.importKey("raw", utf8("k"), "AES-GCM"), /^NotSupportedError: .*AES-GCM/);
  await fails(() => structuredClone(new URL(server)), /^DataCloneError: .*URL/);
}

// The first timeout fires after the function has returned. The others cause no warning.
export function unawaited(server) {
  fails(() => fetch(`${server}/silent`, { signal: AbortSignal.timeout(20) }), /^TimeoutError/);
  fetch(`${server}/echo`, { signal: AbortSignal.timeout(3_600_000) });
  const controller = new AbortController();
  setTimeout(() => controller.abort(), 3_600_000);
  fetch(`${server}/echo`, { signal: controller.signal });
}

export async function exactValues() {
  equal(new Headers({ a: ` b${" ".repeat(200_000)}c ` }).get("a").length, 200_002);
  const json = '{"id":9007199254740993}';
  equal(await Response.json(await new Response(json).json()).text(), json);
  await fails(() => new Response("<html>").json(), /^SyntaxError/);
  await fails(() => new Response().json(), /^SyntaxError/);
  await fails(() => Response.json(NaN), /^TypeError/);
  equal(new TextDecoder("latin1").decode(Uint8Array.of(0x80, 0x9f, 0xe9)), "€Ÿé");
}

export async function hashLimit(bytes) {
  await crypto.subtle.digest("SHA-256", new Uint8Array(bytes));
}

export async function unlisted(server) {
  await fetch(server);
}

export const uuid = () => crypto.randomUUID();

export function run(code) {
  new Function(code)();
}
