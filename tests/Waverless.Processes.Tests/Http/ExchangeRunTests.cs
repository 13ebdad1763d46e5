using System.Buffers;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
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

        await ExchangeRun.ForwardAsync("tested", process, new Answered(), ct);

        Assert.True(connection.HasCompletedCall);
        process.Kill();
    }

    private sealed class Answered : IInvocationHost
    {
        public ValueTask<InvocationResult> ForwardHttpAsync(
            AppServer server,
            ulong callId,
            CancellationToken ct
        ) => new(InvocationResult.Completed());

        public ValueTask<KvRead> GetAsync(
            KvKey key,
            IBufferWriter<byte> into,
            CancellationToken ct
        ) => throw new NotSupportedException();

        public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) =>
            throw new NotSupportedException();

        public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct) =>
            throw new NotSupportedException();

        public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct) =>
            throw new NotSupportedException();

        public bool Unlock(int lockId) => throw new NotSupportedException();

        public ValueTask<InvocationResult> CallAsync(
            FunctionAddress function,
            Payload payload,
            string? idempotencyKey,
            CancellationToken ct
        ) => throw new NotSupportedException();

        public void Log(LogLevel level, string message) => throw new NotSupportedException();

        public T Wait<T>(ValueTask<T> call) => throw new NotSupportedException();
    }
}
