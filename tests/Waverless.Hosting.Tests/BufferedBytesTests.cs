using System.IO.Pipelines;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Hosting;

/// <summary>The memory for streamed payloads is limited per node.</summary>
public sealed class BufferedBytesTests
{
    private const int Budget = 1_000_000;

    private readonly TaskCompletionSource _began = new();
    private readonly TaskCompletionSource _release = new();

    [Fact]
    public async Task A_payload_beyond_the_budget_is_rejected_until_other_calls_end()
    {
        await using var node = await StartAsync();
        var holding = CallAsync(node, "a/hold", Budget - 100_000);
        await _began.Task;

        var fitting = await CallAsync(node, "a/count", 100_000);
        var rejected = await CallAsync(node, "a/count", 100_001);
        var enqueued = await node.Node.Detached.EnqueueAsync(Request("a/count", 100_001), default);
        var held = node.Node.Execution.Budget.Bytes;
        _release.SetResult();
        await holding;

        Assert.Equal("100000", fitting.Text);
        Assert.Equal(InvocationStatus.Overloaded, rejected.Status);
        Assert.Contains("Waverless:BufferedBytesMax", rejected.Error, StringComparison.Ordinal);
        Assert.Equal(InvocationStatus.Overloaded, enqueued.Failure?.Status);
        Assert.Equal(Budget - 100_000, held);
        Assert.Equal("100001", (await CallAsync(node, "a/count", 100_001)).Text);
        Assert.Equal(0, node.Node.Execution.Budget.Bytes);
    }

    [Fact]
    public async Task A_single_payload_may_exceed_the_budget_and_small_ones_still_run()
    {
        await using var node = await StartAsync();
        var holding = CallAsync(node, "a/hold", 2 * Budget);
        await _began.Task;

        var small = await CallAsync(node, "a/count", PayloadBudget.UncountedBytesMax);
        var larger = await CallAsync(node, "a/count", PayloadBudget.UncountedBytesMax + 1);
        _release.SetResult();

        Assert.True((await holding).IsCompleted);
        Assert.True(small.IsCompleted);
        Assert.Equal(InvocationStatus.Overloaded, larger.Status);
    }

    [Fact]
    public async Task A_payload_that_fails_halfway_releases_its_share_of_the_budget()
    {
        await using var node = await StartAsync();
        var pipe = new Pipe();
        var calling = node.Invoker.InvokeAsync(new("a/count", Payload.From(pipe.Reader)));

        // The write ends when the node has taken the bytes.
        await pipe.Writer.WriteAsync(new byte[500_000]);
        var held = node.Node.Execution.Budget.Bytes;
        await pipe.Writer.CompleteAsync(new IOException("The connection was reset."));

        Assert.Equal(InvocationStatus.BadPayload, (await calling).Status);
        Assert.Equal(500_000, held);
        Assert.Equal(0, node.Node.Execution.Budget.Bytes);
    }

    [Theory]
    [InlineData("a/ping", null, false)]
    [InlineData("a/ping", "key", true)]
    [InlineData("a/count", null, true)]
    [InlineData("a/context", null, true)]
    public async Task A_body_is_read_only_if_the_function_or_an_idempotency_key_needs_the_bytes(
        string function,
        string? key,
        bool isRead
    )
    {
        await using var node = await StartAsync();
        using var body = new MemoryStream(new byte[200_000]);

        var result = await node.Invoker.InvokeAsync(
            new InvocationRequest(function, Payload.From(PipeReader.Create(body)))
            {
                Trigger = TriggerKind.Http,
                IdempotencyKey = key,
            }
        );

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(isRead ? body.Length : 0, body.Position);
    }

    private static InvocationRequest Request(string function, int bytes) =>
        new(function, Payload.From(PipeReader.Create(new MemoryStream(new byte[bytes]))));

    private static Task<InvocationResult> CallAsync(TestNode node, string function, int bytes) =>
        node.Invoker.InvokeAsync(Request(function, bytes)).AsTask();

    private Task<TestNode> StartAsync() =>
        TestNode.StartAsync(w =>
            w.UseMemory()
                .Configure(options => options.BufferedBytesMax = Budget)
                .AddFunction("a/count", (byte[] body) => body.Length)
                .AddFunction("a/context", (FunctionContext c) => c.Payload.Bytes.Length)
                .AddFunction("a/ping", (ILoggerFactory loggers, CancellationToken ct) => "pong")
                .AddFunction(
                    "a/hold",
                    (byte[] body) =>
                    {
                        _began.SetResult();
                        return _release.Task;
                    }
                )
        );
}
