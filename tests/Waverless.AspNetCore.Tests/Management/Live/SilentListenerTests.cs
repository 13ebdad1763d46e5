using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Time.Testing;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>A client that reads nothing does not block others, and is disconnected.</summary>
public sealed class SilentListenerTests
{
    private readonly FakeTimeProvider _time = new();
    private long _made;

    [FullRunFact]
    public async Task A_listener_that_stops_reading_has_a_bounded_buffer_and_is_disconnected()
    {
        var streams = new EventStreams(_time, () => default);
        await using var node = await WebNode.StartAsync(
            _ => { },
            host: app => app.MapGet("/events", context => streams.ServeAsync(context, ProduceAsync))
        );
        using var silent = new TcpClient();
        await silent.ConnectAsync(node.Address.Host, node.Address.Port);
        await silent
            .GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes("GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n"));

        // Waits until the buffer is full and no more events are created.
        var made = -1L;
        while (Volatile.Read(ref _made) is var now && (now == 0 || now != made))
        {
            made = now;
            await Task.Delay(200, TestContext.Current.CancellationToken);
        }

        using (var other = await EventReader.OpenAsync(node.Client, "/events"))
        {
            for (var i = 0; i < 1_000; i++)
            {
                await other.NextAsync();
            }
        }

        while (streams.Listeners > 0)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Delay(10, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Writes events as fast as possible.</summary>
    private async Task ProduceAsync(
        System.Threading.Channels.ChannelWriter<ServerEvent> events,
        CancellationToken ct
    )
    {
        var next = ServerEvent.Of(null, new ErrorEvent(new string('x', 4_000)));
        while (true)
        {
            await events.WriteAsync(next, ct);
            Interlocked.Increment(ref _made);
        }
    }
}
