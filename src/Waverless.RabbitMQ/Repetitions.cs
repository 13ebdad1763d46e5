using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Limits how often unconfirmed messages are published again. Thread-safe.</summary>
/// <remarks>
/// If one queue rejects a message, the other queues of the exchange keep their copies. Each routing key
/// therefore repeats one message at a time, with a growing delay. New messages do not wait.
/// </remarks>
internal sealed class Repetitions(TimeProvider time)
{
    // Beyond this number, new messages wait like repeated ones.
    private const int MessagesMax = 10_000;

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(30);

    // Frees the ids of messages that were dropped, or that another node has published.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly HashSet<string?> _ids = [];
    private readonly Dictionary<string, Route> _routes = [];
    private readonly Route _otherRoutes = new();
    private long _failedAt;

    /// <param name="id">Id of the message.</param>
    /// <param name="key">Routing key of the message.</param>
    /// <param name="publish">Returns why the message was not confirmed, or null.</param>
    /// <exception cref="SinkUnavailableException">The message must be sent again later.</exception>
    public async Task RunAsync(string? id, string key, Func<Task<string?>> publish)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (route, earlier) = Enter(id, key, turn.Task);
        try
        {
            await earlier;
            if ((FindDelay(route) ?? Record(id, key, route, await publish())) is { } reason)
            {
                throw new SinkUnavailableException(reason, null);
            }
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Returns the route of a repetition, and the repetition that precedes it.</summary>
    private (Route?, Task) Enter(string? id, string key, Task turn)
    {
        lock (_gate)
        {
            if (_ids.Count == 0 || time.GetElapsedTime(_failedAt) > IdleTimeout)
            {
                _ids.Clear();
                _routes.Clear();
            }

            if (!_ids.Contains(id) && _ids.Count < MessagesMax)
            {
                return (null, Task.CompletedTask);
            }

            var route = _routes.GetValueOrDefault(key, _otherRoutes);
            (var earlier, route.Last) = (route.Last, turn);
            return (route, earlier);
        }
    }

    private string? FindDelay(Route? route)
    {
        lock (_gate)
        {
            return route is not null && time.GetElapsedTime(route.FailedAt) < route.Delay
                ? route.Reason
                : null;
        }
    }

    private string? Record(string? id, string key, Route? route, string? reason)
    {
        lock (_gate)
        {
            if (reason is null)
            {
                _ids.Remove(id);
                route?.Delay = TimeSpan.Zero;
                return null;
            }

            _failedAt = time.GetTimestamp();
            if (_ids.Count < MessagesMax)
            {
                _ids.Add(id);
            }

            if (_routes.Count < MessagesMax && !_routes.ContainsKey(key))
            {
                _routes[key] = route = new();
            }

            if (route is not null)
            {
                var ticks = Math.Clamp(2 * route.Delay.Ticks, FirstDelay.Ticks, LongestDelay.Ticks);
                (route.FailedAt, route.Delay, route.Reason) = (_failedAt, new(ticks), reason);
            }

            return reason;
        }
    }

    private sealed class Route
    {
        public Task Last { get; set; } = Task.CompletedTask;
        public long FailedAt { get; set; }
        public TimeSpan Delay { get; set; }
        public string? Reason { get; set; }
    }
}
