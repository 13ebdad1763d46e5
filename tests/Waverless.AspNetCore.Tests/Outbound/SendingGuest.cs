using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Outbound;

/// <summary>A guest that sends requests, waits, and reads its settings.</summary>
internal static class SendingGuest
{
    private const string Source = """
        (module
          (import "waverless" "stream_read" (func $read (param i32 i32 i32) (result i32)))
          (import "waverless" "stream_write" (func $write (param i32 i32 i32) (result i32)))
          (import "waverless" "http_open" (func $open (param i32 i32 i32 i32 i32 i32) (result i32)))
          (import "waverless" "http_send" (func $send (param i32 i32 i32) (result i32)))
          (import "waverless" "config_get" (func $config (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "secret_get" (func $secret (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "message_send" (func $post (param i32 i32 i32 i32 i32 i32 i32) (result i32)))
          (import "waverless" "error_read" (func $error (param i32 i32) (result i32)))
          (import "waverless" "log" (func $log (param i32 i32 i32) (result i32)))
          (import "waverless" "fail" (func $fail (param i32 i32 i32 i64)))
          (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 1)
          (data (i32.const 5000) "POSTwork")
          (func $check (param i32) (result i32)
            (if (i32.lt_s (local.get 0) (i32.const 0))
              (then i32.const -10 i32.const 0 i32.const 0 i32.const 4096 call $error i64.const 0 call $fail))
            local.get 0)
          (func $take (param i32) (result i32) local.get 0 i32.const 0 i32.const 4096 call $read call $check)
          (func $input (result i32) i32.const 1 call $take)
          (func $answer (param i32) i32.const 2 i32.const 0 local.get 0 call $check call $write drop)
          ;; The first line of the input is a URL, and the rest is the body.
          (func (export "fetch") (export "work") (local $length i32) (local $at i32) (local $request i32)
            (local.set $length (call $input))
            (loop $find
              (local.set $at (i32.add (local.get $at) (i32.const 1)))
              (br_if $find (i32.ne (i32.load8_u (local.get $at)) (i32.const 10))))
            i32.const 5000 i32.const 4 i32.const 0 local.get $at i32.const 0 i32.const 0 call $open
            call $check local.tee $request
            (local.tee $at (i32.add (local.get $at) (i32.const 1)))
            (i32.sub (local.get $length) (local.get $at))
            call $send call $check drop
            local.get $request call $take call $answer)
          (func (export "enqueue")
            i32.const 0 i32.const 5004 i32.const 4 i32.const 0 call $input i32.const 0 i32.const 0
            call $post call $check drop)
          (func (export "echo") (export "upload") call $input call $answer)
          (func (export "sleep")
            (i32.store (i32.const 16) (i32.const 1))
            (i64.store (i32.const 24) (i64.const 240_000_000_000))
            i32.const 0 i32.const 64 i32.const 1 i32.const 128 call $poll drop)
          (func (export "config")
            i32.const 0 call $input i32.const 0 i32.const 4096 call $config call $answer)
          (func $named (result i32) i32.const 0 call $input i32.const 0 i32.const 4096 call $secret)
          (func (export "secret") call $named call $answer)
          (func (export "leak") (local i32)
            i32.const 2 i32.const 0 call $named local.tee 0 call $log drop
            i32.const -10 i32.const 0 local.get 0 i64.const 0 call $fail))
        """;

    public static Task<string> DeployGuestAsync(
        this WebNode node,
        string app,
        string manifest,
        string source = Source
    ) =>
        node
            .Services.GetRequiredService<IApps>()
            .DeployAsync(
                app,
                AppSource.FromFiles([
                    new("app.wasm", Wasmtime.Module.ConvertText(source)),
                    new("app.yaml", Encoding.UTF8.GetBytes($"{app}: {{{manifest}}}")),
                ])
            );

    /// <summary>Returns the response, or the status and the error.</summary>
    public static async Task<string> RunAsync(
        this WebNode node,
        string function,
        string input = "",
        CancellationTokenSource? caller = null
    )
    {
        var result = await node
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(
                new InvocationRequest(
                    FunctionAddress.Parse(function),
                    Payload.From(Encoding.UTF8.GetBytes(input))
                ),
                caller?.Token ?? default
            );
        return result.IsCompleted ? result.Text : $"{result.Status}: {result.Error}";
    }

    /// <summary>Waits until a list of the management API has an entry, and returns its path.</summary>
    public static async Task<string> FindEntryAsync(this WebNode node, string list, string function)
    {
        var path = $"/_waverless/api/v1/{list}";
        var query = list == "invocations" ? $"?function={function}" : "";
        var parts = await Eventually.ReadAsync(
            async () => (await node.Client.GetStringAsync(path + query)).Split("\"id\":\""),
            parts => parts.Length > 1
        );
        return $"{path}/{parts[1].Split('"')[0]}";
    }
}
