using System.Buffers;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Outputs;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>
/// Sends server-sent events to clients, and keep-alive comments while there are no events. A stream
/// ends when the client disconnects or the host stops.
/// </summary>
internal sealed class EventStreams(TimeProvider time, Func<CancellationToken> stopping)
{
    /// <summary>Maximum number of connected clients. Further clients receive status 503.</summary>
    public const int ListenersMax = 32;

    /// <summary>
    /// Maximum number of events that wait for a slow client. When it is reached, the producer
    /// waits.
    /// </summary>
    private const int WaitingMax = 256;

    /// <summary>
    /// Number of bytes to write before a flush. Without this limit, events that arrive as fast as
    /// they are written would accumulate in memory.
    /// </summary>
    private const int UnsentBytesMax = 64 << 10;

    /// <summary>
    /// Time after which a client that does not read waiting data is disconnected.
    /// </summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private int _listeners;

    public int Listeners => Volatile.Read(ref _listeners);

    /// <summary>Sends events to a client until the stream ends.</summary>
    /// <param name="context">The request.</param>
    /// <param name="produce">Writes events until it is cancelled or has no more events.</param>
    public async Task ServeAsync(
        HttpContext context,
        Func<ChannelWriter<ServerEvent>, CancellationToken, Task> produce
    )
    {
        try
        {
            if (Interlocked.Increment(ref _listeners) > ListenersMax)
            {
                await ProblemWriter.WriteAsync(
                    context,
                    StatusTable.Overloaded,
                    $"The limit of {ListenersMax} connected clients has been reached. Try again later."
                );
                return;
            }

            using var ending = CancellationTokenSource.CreateLinkedTokenSource(
                context.RequestAborted,
                stopping()
            );
            var events = Channel.CreateBounded<ServerEvent>(WaitingMax);
            var producing = ProduceAsync(events.Writer, produce, ending.Token);
            try
            {
                await SendAsync(context, events.Reader, ending.Token);
            }
            catch (OperationCanceledException) when (ending.IsCancellationRequested)
            {
                // The client has disconnected, or the host is stopping. Both are expected.
            }
            finally
            {
                await ending.CancelAsync();
                await producing;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _listeners);
        }
    }

    private static async Task ProduceAsync(
        ChannelWriter<ServerEvent> events,
        Func<ChannelWriter<ServerEvent>, CancellationToken, Task> produce,
        CancellationToken ct
    )
    {
        try
        {
            await produce(events, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The cancellation is expected when the stream ends.
        }
        catch (StorageException failure)
        {
            events.TryWrite(ServerEvent.Of("error", new ErrorEvent(failure.Message)));
        }
        finally
        {
            events.TryComplete();
        }
    }

    private async Task SendAsync(
        HttpContext context,
        ChannelReader<ServerEvent> events,
        CancellationToken ct
    )
    {
        var response = context.Response;
        response.ContentType = MediaType.Events;
        LiveResponse.PrepareNodeEvents(context);
        var body = response.BodyWriter;
        body.Write(": hello\n\n"u8);
        await body.FlushAsync(ct);
        while (await WaitAsync(events, ct) is var isMore)
        {
            if (isMore == false)
            {
                return;
            }

            var unsent = 0;
            while (isMore == true && unsent < UnsentBytesMax && events.TryRead(out var next))
            {
                Write(body, next);
                unsent += next.Json.Length;
            }

            if (isMore is null)
            {
                body.Write(": still here\n\n"u8);
            }

            await FlushAsync(context, ct);
        }
    }

    /// <summary>
    /// Waits until the client has received the written data. Disconnects a client that does not read
    /// in time, because the number of connected clients is limited.
    /// </summary>
    private async Task FlushAsync(HttpContext context, CancellationToken ct)
    {
        using var late = new CancellationTokenSource(FlushTimeout, time);
        await using var ends = late.Token.Register(context.Abort);
        await context.Response.BodyWriter.FlushAsync(ct);
    }

    /// <summary>
    /// Waits for events. Returns false if there will be no more, and null if none arrived in time.
    /// </summary>
    private async Task<bool?> WaitAsync(ChannelReader<ServerEvent> events, CancellationToken ct)
    {
        using var silence = new CancellationTokenSource(KeepAliveInterval, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, silence.Token);
        try
        {
            return await events.WaitToReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return null;
        }
    }

    private static void Write(IBufferWriter<byte> body, in ServerEvent next)
    {
        if (next.Name is { } name)
        {
            body.Write(Encoding.UTF8.GetBytes($"event: {name}\n"));
        }

        body.Write("data: "u8);
        body.Write(next.Json.Span);
        body.Write("\n\n"u8);
    }
}
