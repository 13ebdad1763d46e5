namespace Waverless.Testing.Contracts.Storage;

/// <summary>A clock that only advances when a test sets it.</summary>
internal sealed class SetClock : TimeProvider
{
    /// <summary>Time in Unix milliseconds.</summary>
    public long NowMs { get; set; } = 1_800_000_000_000;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);
}
