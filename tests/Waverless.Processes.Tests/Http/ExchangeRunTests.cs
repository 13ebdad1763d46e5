using Waverless.Apps;
using Waverless.Contracts.Runtime;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Support;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Http;

public sealed class ExchangeRunTests
{
    [Fact]
    public async Task A_forwarded_HTTP_exchange_counts_as_a_completed_call_of_the_process()
    {
        var ct = TestContext.Current.CancellationToken;
        var channel = new RecordingChannel();
        channel.Said.Enqueue(new Frame { Hello = new Hello { Endpoint = "http://127.0.0.1:1" } });
        var connection = channel.Connect();
        await connection.ReadHelloAsync(ct);
        var process = SleepingProcess.Behind(connection);
        using var run = new ExchangeRun(Call(), TimeProvider.System, ct);

        await run.ForwardAsync(new Answered(), process, new TestHost());

        Assert.True(connection.HasCompletedCall);
        process.Kill();
    }

    private static Invocation Call()
    {
        var manifest = ProcessPackage.OfScript("", ProcessPackage.Manifest("echo")).Manifest;
        var deadline = Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1));
        return new Invocation
        {
            Id = 1,
            Address = new FunctionAddress("tested", "echo"),
            Function = manifest.Functions[0],
            FunctionIndex = 0,
            Home = new PartitionId("tested", 0),
            Trigger = TriggerKind.Http,
            Payload = default,
            Deadline = deadline,
            ResponseDeadline = deadline,
        };
    }

    private sealed class Answered : IHttpExchange
    {
        public ValueTask<InvocationResult> ForwardAsync(
            AppServer server,
            ulong call,
            Action responding,
            CancellationToken ct
        ) => new(InvocationResult.Completed());
    }
}
