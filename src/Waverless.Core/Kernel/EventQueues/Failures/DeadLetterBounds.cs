namespace Waverless.Events;

/// <summary>Limits for the size and age of dead letters.</summary>
internal sealed record DeadLetterBounds
{
    /// <summary>Default of <see cref="PerAppBytesMax"/>.</summary>
    public const long PerAppBytesMaxDefault = 1L << 30;

    /// <summary>
    /// A dead letter counts as at least this many bytes toward the size limit, because even an
    /// empty dead letter needs memory and table entries.
    /// </summary>
    public const int LetterBytesMin = 1_024;

    /// <summary>
    /// Maximum total size of an app's dead letters, in bytes. At this limit, the next permanent
    /// failure suspends the failing function. Its events wait in the store until space is freed.
    /// </summary>
    public long PerAppBytesMax { get; init; } = PerAppBytesMaxDefault;

    /// <summary>Time after which dead letters are deleted. Null if they stay.</summary>
    public TimeSpan? Retention { get; init; }
}
