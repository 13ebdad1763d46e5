const $ = (id) => document.getElementById(id);
const euros = (cents) => (cents / 100).toLocaleString("en", { style: "currency", currency: "EUR" });
const draft = () => ({ language: $("language").value, source: $("source").value });

let token;
let rule;
let examples;
/** The editor's text for each language. */
let sources;

/** Creates an element. Strings become text nodes, so the output of a rule is never read as HTML. */
function element(tag, children, properties = {}) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...[children].flat());
  return created;
}

async function send(method, path, body) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(path, { method, headers, body: JSON.stringify(body) });
  const json = response.headers.get("content-type")?.includes("json") ? await response.json() : undefined;
  if (response.ok) return json;
  const error = new Error(json?.detail ?? `The shop answered ${response.status} ${response.statusText}.`);
  throw Object.assign(error, { problems: response.status === 422 ? json : undefined });
}

/** Runs one action at a time, and shows its errors below the editor. */
async function run(action) {
  if (document.body.ariaBusy === "true") return;
  setBusy(true);
  $("problems").replaceChildren();
  $("result").hidden = true;
  try {
    await action();
    await loadUsage();
  } catch (error) {
    $("problems").replaceChildren(...(error.problems ?? [error]).map(problemView));
    $("problems").scrollIntoView({ block: "nearest" });
  } finally {
    setBusy(false);
  }
}

function setBusy(isBusy) {
  document.body.ariaBusy = `${isBusy}`;
  $("source").readOnly = $("language").disabled = isBusy;
  showState();
}

function problemView({ file, line, column, message }) {
  if (!line || !/^app\.(js|cs)$/.test(file)) return element("p", message);
  const onclick = () => {
    const source = $("source");
    const before = source.value.split("\n", line - 1);
    const offset = before.reduce((sum, text) => sum + text.length + 1, column - 1);
    source.setSelectionRange(offset, offset + 1);
    source.focus();
    source.scrollTop = (line - 5) * parseFloat(getComputedStyle(source).lineHeight);
  };
  return element("button", `Line ${line}, column ${column}: ${message}`, { onclick });
}

const isChanged = () => rule && draft().source !== rule.draft.source.replaceAll("\r\n", "\n");
const canDiscard = () => !isChanged() || confirm("Discard the changes that are not deployed?");

function showState() {
  const state = isChanged() ? "Not deployed" : "Deployed";
  $("state").textContent = document.body.ariaBusy === "true" ? "Working…" : state;
  $("numbers").textContent = Array.from($("source").value.split("\n"), (_, i) => i + 1).join("\n");
}

function showSource() {
  $("source").value = sources[$("language").value];
  $("problems").replaceChildren();
  showState();
}

async function signIn(id) {
  if (!canDiscard()) return;
  token = await send("POST", `sign-in/${id}`);
  history.replaceState(null, "", `#${id}`);
  for (const button of $("tenants").children) button.ariaCurrent = `${button.value === id}`;
  sources = Object.fromEntries(examples.map(({ language, source }) => [language, source]));
  $("products").replaceChildren(...(await send("GET", "my/products")).map(productView));
  await loadRule();
}

function productView({ sku, name, cents }, index) {
  const quantity = element("input", [], { type: "number", name: sku, min: 0, max: 99, value: index ? 0 : 5 });
  return element("label", [element("span", name), element("small", euros(cents)), quantity]);
}

async function loadRule() {
  rule = await send("GET", "my/rule");
  sources[rule.draft.language] = rule.draft.source;
  $("language").value = rule.draft.language;
  $("versions").replaceChildren(...rule.versions.map(versionView));
  showSource();
}

function versionView({ hash, isActive, deployed }) {
  const rollBack = async () => {
    if (!canDiscard()) return;
    await send("POST", `my/rollback/${hash}`);
    await loadRule();
  };
  return element("div", [
    element("code", hash.slice(0, 8)),
    element("small", deployed ? new Date(deployed).toLocaleString() : ""),
    isActive ? element("b", "Active") : element("button", "Roll back", { onclick: () => run(rollBack) }),
  ]);
}

async function loadUsage() {
  const { calls, failures, processorMilliseconds, bytes } = await send("GET", "my/usage");
  const figure = (name, value) => element("div", [element("dt", name), element("dd", value)]);
  $("usage").replaceChildren(
    figure("Calls", calls),
    figure("Failures", failures),
    figure("Processor time", `${processorMilliseconds.toFixed(1)} ms`),
    figure("Data", `${bytes.toLocaleString("en")} bytes`),
  );
}

async function price(isOrder) {
  const lines = Array.from(new FormData($("basket")), ([sku, count]) => ({ sku, quantity: Number(count) }));
  const basket = { customer: $("customer").value, lines: lines.filter((line) => line.quantity > 0) };
  const { subtotal, discount, total, failure, log } = isOrder
    ? await send("POST", "my/order", basket)
    : await send("POST", "my/trial", { draft: draft(), basket });
  const row = (name, amount) => element("div", [element("span", name), amount]);
  $("receipt").replaceChildren(
    row("List price", euros(subtotal)),
    row(discount?.reason ?? "The rule failed", discount?.cents ? euros(-discount.cents) : "no discount"),
    row(isOrder ? "Total" : "Total of the trial", euros(total)),
  );
  $("failure").textContent = failure;
  $("log").textContent = log.join("\n");
  $("result").hidden = false;
}

async function deploy() {
  await send("POST", "my/rule", { draft: draft(), version: rule.version });
  await loadRule();
}

async function showApi() {
  const { name, text } = await send("GET", `my/declarations/${$("language").value}`);
  $("api-name").textContent = name;
  $("api-text").textContent = text;
  $("api").showModal();
}

$("deploy").onclick = () => run(deploy);
$("show-api").onclick = () => run(showApi);
$("language").onchange = showSource;
$("source").onscroll = () => ($("numbers").scrollTop = $("source").scrollTop);
$("source").oninput = () => {
  sources[$("language").value] = $("source").value;
  showState();
};
$("basket").onsubmit = (event) => {
  event.preventDefault();
  run(() => price(event.submitter === $("order")));
};
addEventListener("beforeunload", (event) => isChanged() && event.preventDefault());

run(async () => {
  examples = await send("GET", "examples");
  const tenants = await send("GET", "tenants");
  for (const { id, name } of tenants) {
    $("tenants").append(element("button", name, { value: id, onclick: () => run(() => signIn(id)) }));
  }
  await signIn((tenants.find(({ id }) => location.hash === `#${id}`) ?? tenants[0]).id);
});
