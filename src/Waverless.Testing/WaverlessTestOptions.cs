namespace Waverless.Testing;

/// <summary>Settings of a host that runs in a test.</summary>
public sealed class WaverlessTestOptions
{
    /// <summary>Time that the clock shows when the host starts.</summary>
    /// <value>Default: 2026-01-01 00:00 UTC, so that a test has the same result every day.</value>
    public DateTimeOffset StartTime { get; set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Maximum real time to wait for a function to end or for the host to become idle. After this time,
    /// the test fails.
    /// </summary>
    /// <value>Default: 30 seconds.</value>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);
}
