using Waverless.Invocations;
using Waverless.Wasm.Instances;
using static Waverless.Scripts.Sandboxes.TestEngine;

namespace Waverless.Scripts.Sandboxes;

public sealed class SandboxTests
{
    [Theory]
    [InlineData("trap", InvocationStatus.Trapped, "unreachable")]
    [InlineData("missing", InvocationStatus.Trapped, "env.missing")]
    [InlineData("recurse", InvocationStatus.StackExhausted, "stack")]
    [InlineData("push", InvocationStatus.StackExhausted, "stack")]
    [InlineData("allocate", InvocationStatus.OutOfMemory, "65536 KiB")]
    [InlineData("allocate-all", InvocationStatus.OutOfMemory, "65536 KiB")]
    public async Task A_trap_ends_the_sandbox_with_its_status(
        string function,
        InvocationStatus status,
        string text
    )
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        var fault = await Assert.ThrowsAsync<GuestFaultException>(() =>
            CallAsync(sandbox, function)
        );
        Assert.Equal(status, fault.Status);
        Assert.Contains(text, fault.Message, StringComparison.Ordinal);
        Assert.Equal(status, await StatusAsync(CallAsync(sandbox, "load", 0)));
    }

    [Fact]
    public async Task The_memory_limit_counts_growth_beyond_the_engine_image()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings() with { MemoryBytesMax = 2 * Page });
        Assert.True(sandbox.TryGrowTo(5 * Page));
        Assert.False(sandbox.WasGrowthRefused);
        Assert.False(sandbox.TryGrowTo((5 * Page) + 1));
        Assert.True(sandbox.WasGrowthRefused);
        var fault = Assert.Throws<GuestFaultException>(() =>
            sandbox.Capture().Open(Settings() with { MemoryBytesMax = Page })
        );
        Assert.Equal(InvocationStatus.OutOfMemory, fault.Status);
    }

    [Fact]
    public async Task An_import_can_call_the_table_and_its_exception_reaches_the_caller()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        sandbox.State = (int value) =>
            value > 0
                ? sandbox.Call(sandbox.Engine.TableCall("i:i"), 0, value)
                : throw new FormatException();
        Assert.Equal(42, await CallAsync(sandbox, "host", 21));
        await Assert.ThrowsAsync<FormatException>(() => CallAsync(sandbox, "host", 0));
    }

    [Fact]
    public async Task Endless_recursion_through_the_host_exhausts_the_stack()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        var depth = 0;
        sandbox.State = (int _) => Call(sandbox, "host", ++depth);
        Assert.Equal(
            InvocationStatus.StackExhausted,
            await StatusAsync(CallAsync(sandbox, "host", 0))
        );
        Assert.Equal(Sandbox.NestingMax, depth);
    }

    [Fact]
    public async Task Calls_from_imports_share_one_stack_limit()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        var depth = 0;
        sandbox.State = (int _) => Call(sandbox, "descend", 30_000 + depth++);
        Assert.Equal(
            InvocationStatus.StackExhausted,
            await StatusAsync(CallAsync(sandbox, "host", 0))
        );
        Assert.InRange(depth, 2, 10);
    }

    [Theory]
    [InlineData(-1, 2)]
    [InlineData(0, -1)]
    [InlineData(3 * Page, 1)]
    [InlineData(int.MaxValue, int.MaxValue)]
    public async Task A_range_outside_the_memory_traps(int address, int length)
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        Assert.Equal(
            InvocationStatus.Trapped,
            await StatusAsync(CallAsync(sandbox, "random", address, length))
        );
    }

    [Fact]
    public async Task An_engine_has_the_clock_of_the_node_randomness_and_output()
    {
        using var test = await StartAsync();
        using var sandbox = test.Image.Open(Settings());
        await CallAsync(sandbox, "clock");
        Assert.Equal(5_000_000_000, BitConverter.ToInt64(sandbox.Span(0, 8)));
        await CallAsync(sandbox, "random", 32, 32);
        Assert.NotEqual(sandbox.Span(32, 16).ToArray(), sandbox.Span(48, 16).ToArray());
        sandbox.WriteInt32(0, 100);
        sandbox.WriteInt32(4, sandbox.CString(100).Length);
        await CallAsync(sandbox, "write");
        Assert.Equal(("data", 4), (sandbox.OutputText, sandbox.ReadInt32(8)));
    }
}
