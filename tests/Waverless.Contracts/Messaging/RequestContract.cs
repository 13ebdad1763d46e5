using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Contracts.Messaging;

/// <summary>Requests and their responses.</summary>
public abstract class RequestContract : TransportContract
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(70_000)]
    [InlineData(1024 * 1024)]
    public async Task A_request_of_any_length_gets_a_response(int length)
    {
        var body = Bytes.Pattern(length);
        using var reply = await One.SendAsync(Two.Local, Message(body), default);
        Assert.Null(reply.Error);
        Assert.Equal(body, reply.Body.ToArray());
    }

    [Fact]
    public async Task A_handler_that_reads_requests_synchronously_receives_each_body_intact()
    {
        Handler.ReadsRequestsAtOnce = true;
        Handler.Request = async (_, message, _) =>
        {
            var body = message.Body.ToArray();
            await Task.Yield();
            return Bytes.Reply(new ReadOnlySequence<byte>(body));
        };
        await Task.WhenAll(Enumerable.Range(0, 200).Select(AskAsync));

        async Task AskAsync(int number)
        {
            var body = Bytes.Pattern(number * 331);
            using var reply = await One.SendAsync(Two.Local, Message(body), default);
            Assert.Equal(body, reply.Body.ToArray());
        }
    }

    [Fact]
    public async Task A_multi_segment_body_arrives_intact()
    {
        var body = Bytes.Pattern(1000);
        var message = new TransportMessage(Kind, Bytes.InPieces(body));
        using var reply = await One.SendAsync(Two.Local, message, default);
        Assert.Equal(body, reply.Body.ToArray());
    }

    [Fact]
    public async Task The_handler_receives_the_sender_kind_timeout_and_trace_context()
    {
        var trace = new ActivityContext(
            ActivityTraceId.CreateRandom(),
            ActivitySpanId.CreateRandom(),
            ActivityTraceFlags.Recorded,
            "a=b",
            isRemote: true
        );
        (NodeId From, TransportMessage Message)? seen = null;
        Handler.Request = (from, message, _) =>
        {
            seen = (from, message);
            return ValueTask.FromResult(Bytes.Reply(1));
        };
        var sent = new TransportMessage(12345, Bytes.Of(1), TimeSpan.FromSeconds(20), trace);
        using var reply = await One.SendAsync(Two.Local, sent, default);
        Assert.Equal(One.Local.Id, seen!.Value.From);
        Assert.Equal(12345, seen.Value.Message.Kind);
        Assert.InRange(
            seen.Value.Message.Timeout!.Value,
            TimeSpan.FromSeconds(1),
            TimeSpan.FromSeconds(20)
        );
        Assert.Equal(trace.TraceId, seen.Value.Message.Trace.TraceId);
        Assert.Equal(trace.SpanId, seen.Value.Message.Trace.SpanId);
        Assert.Equal(trace.TraceFlags, seen.Value.Message.Trace.TraceFlags);
        Assert.Equal(trace.TraceState, seen.Value.Message.Trace.TraceState);
    }

    [Theory]
    [InlineData(-12)]
    [InlineData(12)]
    public async Task Clock_skew_of_hours_affects_neither_timeouts_nor_authentication(int hours)
    {
        var (allowed, cancelled) = (default(TimeSpan?), new TaskCompletionSource());
        var handler = new TestHandler
        {
            Request = async (_, message, ct) =>
            {
                if (Bytes.Number(message.Body) == 1)
                {
                    allowed = message.Timeout;
                    return Bytes.Reply(1);
                }

                await using var registered = ct.Register(() => cancelled.TrySetResult());
                await cancelled.Task;
                ct.ThrowIfCancellationRequested();
                return Bytes.Reply(2);
            },
        };
        var other = await StartAsync(3, handler, skew: TimeSpan.FromHours(hours));
        var sent = new TransportMessage(Kind, Bytes.Of(1), TimeSpan.FromSeconds(20));
        using (var reply = await One.SendAsync(other.Local, sent, default))
        {
            Assert.Null(reply.Error);
            Assert.InRange(allowed!.Value, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20));
        }

        // The opposite direction.
        using (var reply = await other.SendAsync(Two.Local, sent, default))
        {
            Assert.Null(reply.Error);
        }

        var brief = new TransportMessage(Kind, Bytes.Of(2), TimeSpan.FromMilliseconds(300));
        using var late = await Soon(One.SendAsync(other.Local, brief, default).AsTask());
        Assert.Equal(TransportErrorCode.TimedOut, Error(late).Code);
        await Soon(cancelled.Task);
    }

    [Fact]
    public async Task Concurrent_requests_each_get_their_own_response()
    {
        Handler.Request = async (_, message, _) =>
        {
            var number = Bytes.Number(message.Body);
            if (number % 3 == 0)
            {
                await Task.Yield();
            }

            return Bytes.Reply(number * 2);
        };
        await Parallel.ForAsync(
            0,
            2000,
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (number, ct) =>
            {
                using var reply = await AskAsync(number, ct);
                Assert.Null(reply.Error);
                Assert.Equal(number * 2, Bytes.Number(reply.Body));
            }
        );
    }

    [Fact]
    public async Task Two_nodes_can_send_requests_to_each_other_concurrently()
    {
        await Parallel.ForAsync(
            0,
            200,
            async (number, _) =>
            {
                var (from, to) = number % 2 == 0 ? (One, Two) : (Two, One);
                var message = new TransportMessage(Kind, Bytes.Of(number));
                using var reply = await from.SendAsync(to.Local, message, default);
                Assert.Null(reply.Error);
                Assert.Equal(number, Bytes.Number(reply.Body));
            }
        );
    }

    [Fact]
    public async Task A_request_that_waits_does_not_hold_up_others()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Handler.Request = async (_, message, _) =>
        {
            if (Bytes.Number(message.Body) == 0)
            {
                await release.Task;
            }

            return Bytes.Reply(message.Body);
        };
        var waiting = AskAsync(0).AsTask();
        for (var number = 1; number < 100; number++)
        {
            using var reply = await AskAsync(number);
            Assert.Equal(number, Bytes.Number(reply.Body));
        }

        Assert.False(waiting.IsCompleted);
        release.SetResult();
        (await Soon(waiting)).Dispose();
    }

    [Fact]
    public async Task A_timeout_fails_the_request_and_cancels_the_handler_token()
    {
        (await AskAsync(0)).Dispose();
        var cancelled = new TaskCompletionSource(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        Handler.Request = async (_, _, ct) =>
        {
            ct.Register(() => cancelled.TrySetResult());
            await Task.Delay(Timeout.Infinite, ct);
            return default;
        };
        var message = new TransportMessage(Kind, Bytes.Of(1), TimeSpan.FromMilliseconds(200));
        using var reply = await Soon(One.SendAsync(Two.Local, message, default).AsTask());
        Assert.Equal(TransportErrorCode.TimedOut, Error(reply).Code);
        Assert.True(Error(reply).MayHaveBegun);
        await Soon(cancelled.Task);
    }

    [Fact]
    public async Task Cancelling_a_request_cancels_the_handler_token()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var cancelled = new TaskCompletionSource(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        Handler.Request = async (_, _, ct) =>
        {
            ct.Register(() => cancelled.TrySetResult());
            begun.SetResult();
            await Task.Delay(Timeout.Infinite, ct);
            return default;
        };
        using var stop = new CancellationTokenSource();
        var asked = AskAsync(1, stop.Token).AsTask();
        await Soon(begun.Task);
        await stop.CancelAsync();
        using var reply = await Soon(asked);
        Assert.Equal(TransportErrorCode.Cancelled, Error(reply).Code);
        await Soon(cancelled.Task);
    }

    [Fact]
    public async Task An_already_cancelled_request_is_not_sent()
    {
        var handled = 0;
        Handler.Request = (_, message, _) =>
        {
            Interlocked.Increment(ref handled);
            return ValueTask.FromResult(Bytes.Reply(message.Body));
        };
        (await AskAsync(1)).Dispose();
        using var reply = await AskAsync(2, new CancellationToken(canceled: true));
        Assert.Equal(TransportErrorCode.Cancelled, Error(reply).Code);
        (await AskAsync(3)).Dispose();
        Assert.Equal(2, handled);
    }

    [Fact]
    public async Task Cancelling_a_request_does_not_cancel_a_later_request()
    {
        var tokens = new ConcurrentBag<bool>();
        Handler.Request = async (_, message, ct) =>
        {
            var number = Bytes.Number(message.Body);
            await Task.Delay(number == 0 ? Timeout.Infinite : 1, number == 0 ? ct : default);
            tokens.Add(ct.IsCancellationRequested);
            return Bytes.Reply(number);
        };
        for (var round = 1; round <= 50; round++)
        {
            using var stop = new CancellationTokenSource();
            var given = AskAsync(0, stop.Token).AsTask();
            var kept = AskAsync(round).AsTask();
            await stop.CancelAsync();
            (await Soon(given)).Dispose();
            using var reply = await Soon(kept);
            Assert.Null(reply.Error);
        }

        Assert.DoesNotContain(true, tokens);
    }

    [Fact]
    public async Task A_handler_exception_returns_HandlerFailed_without_the_exception_message()
    {
        Handler.Request = (_, message, _) =>
            Bytes.Number(message.Body) == 0
                ? throw new InvalidOperationException("secret")
                : ValueTask.FromResult(Bytes.Reply(message.Body));
        using var failed = await AskAsync(0);
        var error = Error(failed);
        Assert.Equal(TransportErrorCode.HandlerFailed, error.Code);
        Assert.Equal(Two.Local.Id, error.At);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
        using var reply = await AskAsync(5);
        Assert.Equal(5, Bytes.Number(reply.Body));
    }

    [Fact]
    public async Task An_asynchronous_handler_exception_returns_HandlerFailed()
    {
        Handler.Request = async (_, _, _) =>
        {
            await Task.Yield();
            throw new InvalidOperationException("later");
        };
        using var reply = await AskAsync(0);
        Assert.Equal(TransportErrorCode.HandlerFailed, Error(reply).Code);
    }

    [Fact]
    public async Task An_error_returned_by_a_handler_reaches_the_caller_unchanged()
    {
        var sent = new TransportError(TransportErrorCode.Overloaded, new NodeId(9), "no room");
        Handler.Request = (_, _, _) => ValueTask.FromResult(new TransportReply(sent));
        using var reply = await AskAsync(0);
        var error = Error(reply);
        Assert.Equal(sent.Code, error.Code);
        Assert.Equal(sent.At, error.At);
        Assert.Contains("no room", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_body_stays_valid_until_the_handler_completes()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Handler.Request = async (_, message, _) =>
        {
            await release.Task;
            return Bytes.Reply(message.Body);
        };
        var bodies = Enumerable.Range(0, 200).Select(seed => Bytes.Pattern(3000, seed)).ToArray();
        var asked = bodies
            .Select(body => One.SendAsync(Two.Local, Message(body), default).AsTask())
            .ToArray();
        release.SetResult();
        for (var index = 0; index < bodies.Length; index++)
        {
            using var reply = await Soon(asked[index]);
            Assert.Equal(bodies[index], reply.Body.ToArray());
        }
    }
}
