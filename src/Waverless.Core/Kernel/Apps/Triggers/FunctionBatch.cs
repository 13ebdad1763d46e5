namespace Waverless.Apps;

/// <summary>
/// Settings for functions that process several events in one invocation. The invocation starts when
/// the batch is full or when its first event has waited for the maximum time. Immutable.
/// </summary>
/// <param name="Events">Maximum number of events per invocation, from 2 to 1,000.</param>
/// <param name="Within">
/// Maximum time that the first event waits for more events, from 0 to 1 minute.
/// </param>
public sealed record FunctionBatch(int Events, TimeSpan Within)
{
    /// <summary>Largest allowed value of <see cref="Events"/>.</summary>
    public const int EventsMax = 1_000;

    /// <summary>Largest allowed value of <see cref="Within"/>: 1 minute.</summary>
    public static readonly TimeSpan WithinMax = TimeSpan.FromMinutes(1);
}
