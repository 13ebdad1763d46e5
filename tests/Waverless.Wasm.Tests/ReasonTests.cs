using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm;

/// <summary>The error of an invocation contains the standard error output of the program.</summary>
public sealed class ReasonTests
{
    private const string Program = """
        (import "wasi_snapshot_preview1" "fd_write"
          (func $write (param i32 i32 i32 i32) (result i32)))
        (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
        (memory (export "memory") 1)
        (data (i32.const 16) "starting\nfatal error: out of memory\n")
        (func $say
          (i32.store (i32.const 0) (i32.const 16))
          (i32.store (i32.const 4) (i32.const 36))
          (drop (call $write (i32.const 2) (i32.const 0) (i32.const 1) (i32.const 8))))
        """;

    private static readonly FunctionLimits Small = new() { Memory = 1 << 20 };

    [Fact]
    public async Task A_trap_error_includes_the_last_lines_of_standard_error()
    {
        var result = await RunAsync("(func (export \"_start\") (call $say) unreachable)");
        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.EndsWith(
            "Standard error: starting\nfatal error: out of memory",
            result.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_error_exit_at_the_memory_limit_returns_OutOfMemory()
    {
        var result = await RunAsync(
            """
            (func (export "_start")
              (loop $more (br_if $more (i32.ne (memory.grow (i32.const 1)) (i32.const -1))))
              (call $say)
              (call $exit (i32.const 2)))
            """
        );
        Assert.Equal(InvocationStatus.OutOfMemory, result.Status);
        Assert.Contains("1048576 of 1048576 bytes (limits: memory)", result.Error, Ordinal);
    }

    [Fact]
    public async Task An_error_exit_below_the_memory_limit_returns_Failed()
    {
        var result = await RunAsync(
            "(func (export \"_start\") (call $say) (call $exit (i32.const 2)))"
        );
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("status 2", result.Error, Ordinal);
        Assert.Contains("fatal error: out of memory", result.Error, Ordinal);
    }

    [Theory]
    [InlineData(75, "Retry-After: 30", 30.0)]
    [InlineData(75, "try again later", null)]
    [InlineData(1, "Retry-After: 30", null)]
    public async Task A_later_retry_needs_both_the_exit_code_and_the_header(
        int code,
        string output,
        double? seconds
    )
    {
        var result = await RunAsync(
            $"""
            (data (i32.const 64) "{output}\n")
            (func (export "_start")
              (i32.store (i32.const 0) (i32.const 64))
              (i32.store (i32.const 4) (i32.const 16))
              (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
              (call $exit (i32.const {code})))
            """
        );
        Assert.Equal(seconds, result.RetryAfter?.TotalSeconds);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static async Task<InvocationResult> RunAsync(string text)
    {
        await using var app = await WasmApp.LoadAsync(
            Wat.Assemble($"(module {Program} {text})"),
            [WasmApp.Function("run", Small)]
        );
        return await app.InvokeAsync("run");
    }
}
