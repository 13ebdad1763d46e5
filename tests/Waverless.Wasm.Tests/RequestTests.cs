using Waverless.Contracts.Runtime;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Timers;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>WASI commands get the HTTP request as CGI environment variables.</summary>
public sealed class RequestTests
{
    // Returns its environment as zero-terminated strings.
    private const string Program = """
        (module
          (import "wasi_snapshot_preview1" "environ_get"
            (func $get (param i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "environ_sizes_get"
            (func $sizes (param i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "fd_write"
            (func $write (param i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 1)
          (func (export "_start")
            (drop (call $sizes (i32.const 16) (i32.const 4)))
            (i32.store (i32.const 0) (i32.const 8192))
            (drop (call $get (i32.const 1024) (i32.const 8192)))
            (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))))
        """;

    // Returns the value of the variable whose name is the payload, followed by its length.
    private const string Reader = """
        (module
          (import "env" "read_variable"
            (func $variable (param i32 i32 i32 i32) (result i32)))
          (import "env" "write_result" (func $answer (param i32 i32)))
          (memory (export "memory") 1)
          (data (i32.const 0) "none")
          (func (export "allocate") (param i32) (result i32) (i32.const 1024))
          (func (export "read") (param $name i32) (param $length i32) (local $found i32)
            (local.set $found
              (call $variable (local.get $name) (local.get $length) (i32.const 0) (i32.const 0)))
            (if (i32.lt_s (local.get $found) (i32.const 0))
              (then (call $answer (i32.const 0) (i32.const 4)) (return)))
            (drop
              (call $variable (local.get $name) (local.get $length) (i32.const 2048) (i32.const 100)))
            (i32.store8
              (i32.add (i32.const 2048) (local.get $found))
              (i32.add (i32.const 48) (local.get $found)))
            (call $answer (i32.const 2048) (i32.add (local.get $found) (i32.const 1)))))
        """;

    [Fact]
    public async Task Method_path_query_and_headers_are_passed_as_environment_variables()
    {
        await using var app = await WasmApp.LoadTextAsync(Program, "hook");
        Assert.True(app.Loaded.Traits.ReadsRequests);
        var request = new InvocationRequest("app/hook")
        {
            HttpMethod = "POST",
            HttpPath = "/app/hook",
            HttpHead = new HttpHead(
                "a=1&b=%20",
                [new("X-Signature", "7"), new("Proxy", "http://elsewhere"), new("X-Zero", "a\0b=c")]
            ),
        };
        var call = app.Call("hook", Payload.FromText("tea"), request: request);

        var result = await app.Loaded.InvokeAsync(call, new TestHost(), default);

        var variables = result.Text.Split('\0');
        string[] expected =
        [
            "REQUEST_METHOD=POST",
            "PATH_INFO=/app/hook",
            "QUERY_STRING=a=1&b=%20",
            "CONTENT_LENGTH=3",
            "HTTP_X_SIGNATURE=7",
            "HTTP_X_ZERO=a b=c",
        ];
        Assert.Superset(expected.ToHashSet(), variables.ToHashSet());
        Assert.DoesNotContain(variables, one => one.StartsWith("HTTP_PROXY", Ordinal));
    }

    [Fact]
    public async Task A_call_without_an_HTTP_request_has_no_request_variables()
    {
        await using var app = await WasmApp.LoadTextAsync(Program, "hook");
        var result = await app.InvokeAsync("hook");
        Assert.DoesNotContain("REQUEST_METHOD", result.Text, Ordinal);
        Assert.Contains("WAVERLESS_FUNCTION=hook", result.Text, Ordinal);
    }

    [Theory]
    [InlineData("HTTP_X_TENANT", "acme")]
    [InlineData("WAVERLESS_TRIGGER", "http")]
    [InlineData("HTTP_X_EMPTY", "")]
    [InlineData("HTTP_X_OTHER", null)]
    public async Task An_exported_function_reads_request_variables_by_name(
        string name,
        string? value
    )
    {
        await using var app = await WasmApp.LoadTextAsync(Reader, "read");
        Assert.True(app.Loaded.Traits.ReadsRequests);
        var request = new InvocationRequest("app/read")
        {
            HttpMethod = "GET",
            HttpPath = "/app/read",
            HttpHead = new HttpHead(
                "",
                [
                    new("X_Tenant", "forged"),
                    new("X-Tenant", "acme"),
                    new("X-Empty", ""),
                    new("X_Other", "forged"),
                ]
            ),
        };
        var call = app.Call("read", Payload.FromText(name), request: request);

        var result = await app.Loaded.InvokeAsync(call, new TestHost(), default);

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(value is null ? "none" : $"{value}{value?.Length}", result.Text);
    }

    [Fact]
    public async Task Key_and_timer_event_details_are_passed_as_environment_variables()
    {
        await using var app = await WasmApp.LoadTextAsync(Program, "hook");
        var id = new EventId(new PartitionId("app", 0), 17, 2);
        var key = new EventRecord { Kind = EventKind.KeySet, Key = "order_7"u8.ToArray() };
        var timer = new EventRecord
        {
            Kind = EventKind.Timer,
            Key = TimerFiring.Encode("report", 1_767_225_600_000, 3),
        };

        var ofKey = await VariablesAsync(app, key, id);
        Assert.Contains("WAVERLESS_KEY=order_7", ofKey);
        Assert.Contains("WAVERLESS_REVISION=17", ofKey);
        Assert.Contains($"WAVERLESS_EVENT_ID={id}", ofKey);
        var ofTimer = await VariablesAsync(app, timer, id);
        Assert.Contains("WAVERLESS_TIMER=report", ofTimer);
        Assert.Contains("WAVERLESS_SCHEDULED=2026-01-01T00:00:00.000Z", ofTimer);
        Assert.Contains("WAVERLESS_MISSED=3", ofTimer);
        Assert.DoesNotContain(ofTimer, one => one.StartsWith("WAVERLESS_KEY", Ordinal));
    }

    private static async Task<string[]> VariablesAsync(WasmApp app, EventRecord cause, EventId id)
    {
        var call = app.Call("hook", cause: cause, id: id);
        var result = await app.Loaded.InvokeAsync(call, new TestHost(), default);
        Assert.True(result.IsCompleted, result.Error);
        return result.Text.Split('\0');
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;
}
