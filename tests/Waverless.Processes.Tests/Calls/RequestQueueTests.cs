using Waverless.Contracts.Runtime;
using Waverless.Invocations;
using Waverless.Processes.Connections;
using Waverless.Processes.Support;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>A call can end regardless of its pending requests.</summary>
public sealed class RequestQueueTests : IDisposable
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(10);

    private readonly RecordingChannel _channel = new();
    private readonly ProcessConnection _connection;

    public RequestQueueTests() => _connection = _channel.Connect();

    [Fact]
    public async Task Closing_cancels_pending_requests_even_if_cancellation_completes_synchronously()
    {
        var isWaiting = new TaskCompletionSource(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var turn = new TaskCompletionSource<LockGrant>();
        var host = new TestHost
        {
            OnLock = async ct =>
            {
                await using var registration = ct.Register(() => turn.TrySetCanceled(ct));
                isWaiting.TrySetResult();
                return await turn.Task;
            },
        };
        var queue = new RequestQueue("tested", host, _connection);
        await Task.Run(
            async () =>
            {
                queue.Add(new Frame { Id = 1, Lock = new LockRequest() });
                queue.Add(new Frame { Id = 2, Lock = new LockRequest() });
                await isWaiting.Task;
                await Task.Delay(50);
                await queue.CloseAsync().WaitAsync(_patience);
            },
            TestContext.Current.CancellationToken
        );
        Assert.Equal([1, 2], _channel.Written.Select(frame => frame.Id));
        Assert.All(_channel.Written, frame => Assert.Equal(Status.Cancelled, frame.Refusal.Status));
    }

    [Fact]
    public async Task A_host_exception_is_returned_as_a_Failed_response()
    {
        var host = new TestHost { Before = _ => throw new IOException("The disk failed.") };
        var queue = new RequestQueue("tested", host, _connection);
        queue.Add(new Frame { Id = 1, Get = new GetRequest() });
        await queue.CloseAsync().WaitAsync(_patience, TestContext.Current.CancellationToken);
        var refusal = Assert.Single(_channel.Written).Refusal;
        Assert.Equal((Status.Failed, "The disk failed."), (refusal.Status, refusal.Error));
    }

    public void Dispose() => _connection.Dispose();
}
