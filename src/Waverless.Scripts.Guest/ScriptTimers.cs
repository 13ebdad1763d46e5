using Waverless.Scripts.Engine;

namespace Waverless.Scripts;

/// <summary>The app's durable timers.</summary>
public sealed class ScriptTimers
{
    internal ScriptTimers() { }

    /// <summary>
    /// Creates or replaces a timer that starts a function. Pass one of <paramref name="delay"/>,
    /// <paramref name="every"/> and <paramref name="cron"/>.
    /// </summary>
    public Task SetAsync(
        string name,
        string function,
        object? payload = null,
        TimeSpan? delay = null,
        TimeSpan? every = null,
        string? cron = null
    ) =>
        new Operation("timer.set")
            .With("name", name)
            .With("function", function)
            .With("delay", delay)
            .With("every", every)
            .With("cron", cron)
            .SendAsync(payload is null ? null : ScriptJson.Write(payload));

    /// <summary>Deletes a timer, if it exists.</summary>
    public Task DeleteAsync(string name) =>
        new Operation("timer.delete").With("name", name).SendAsync();
}
