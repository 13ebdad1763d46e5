# The function `greet` of the README, with its key in a Durable Object.
using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  services = [(name = "main", worker = .main), (name = "objects", disk = (writable = true))],
  sockets = [(name = "http", http = (), service = "main")],
);

const main :Workerd.Worker = (
  compatibilityDate = "2026-01-01",
  bindings = [(name = "GUESTS", durableObjectNamespace = "Guests")],
  durableObjectNamespaces = [(className = "Guests", uniqueKey = "guests", enableSql = true)],
  durableObjectStorage = (localDisk = "objects"),
  modules = [(name = "main", esModule =
    `import { DurableObject } from "cloudflare:workers";
    `export class Guests extends DurableObject {
    `  greet(name) {
    `    this.ctx.storage.kv.put("guest_" + name, "arrived");
    `    return "hello " + name;
    `  }
    `}
    `export default {
    `  async fetch(request, env) {
    `    const name = new URL(request.url).searchParams.get("name");
    `    return new Response(await env.GUESTS.getByName("all").greet(name));
    `  },
    `};
  )],
);
