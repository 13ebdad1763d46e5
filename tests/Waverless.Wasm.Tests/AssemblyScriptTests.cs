using Microsoft.Extensions.Logging;
using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>Host functions that the AssemblyScript compiler always imports.</summary>
public sealed class AssemblyScriptTests
{
    // Strings are UTF-16, preceded by their length in bytes.
    private const string Texts = """
        (data (i32.const 12) "\04\00\00\00n\00o\00") (data (i32.const 28) "\04\00\00\00a\00.\00")
        """;

    [Fact]
    public async Task An_abort_returns_the_message_and_source_location()
    {
        await using var app = await WasmApp.LoadTextAsync(
            $$"""
            (module (import "env" "abort" (func $abort (param i32 i32 i32 i32)))
              (memory (export "memory") 1) {{Texts}}
              (func (export "f")
                (call $abort (i32.const 16) (i32.const 32) (i32.const 7) (i32.const 5))))
            """,
            "f"
        );
        var result = await app.InvokeAsync("f");
        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.Equal("app/f aborted: no (a.:7:5).", result.Error);
    }

    [Fact]
    public async Task Trace_and_console_output_is_logged()
    {
        await using var app = await WasmApp.LoadTextAsync(
            $$"""
            (module (import "env" "trace" (func $trace (param i32 i32 f64 f64 f64 f64 f64)))
              (import "env" "console.log" (func $log (param i32)))
              (import "env" "console.error" (func $error (param i32)))
              (import "env" "Date.now" (func $now (result f64)))
              (import "env" "seed" (func $seed (result f64)))
              (memory (export "memory") 1) {{Texts}}
              (func (export "f")
                (call $trace (i32.const 16) (i32.const 2) (f64.const 1.5) (f64.const 2)
                  (f64.const 0) (f64.const 0) (f64.const 0))
                (call $log (i32.const 32))
                (call $error (i32.const 16))
                (drop (call $seed))
                (if (f64.lt (call $now) (f64.const 1e12)) (then unreachable))))
            """,
            "f"
        );
        var result = await app.InvokeAsync("f");
        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(
            [
                (LogLevel.Information, "trace: no 1.5, 2"),
                (LogLevel.Information, "a."),
                (LogLevel.Warning, "no"),
            ],
            app.Host.Logged
        );
    }

    [Fact]
    public async Task A_string_pointer_outside_guest_memory_traps()
    {
        await using var app = await WasmApp.LoadTextAsync(
            """
            (module (import "env" "console.log" (func $log (param i32)))
              (memory (export "memory") 1) (func (export "f") (call $log (i32.const 70000))))
            """,
            "f"
        );
        Assert.Equal(InvocationStatus.Trapped, (await app.InvokeAsync("f")).Status);
    }
}
