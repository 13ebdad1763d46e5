namespace Waverless.Kv;

/// <summary>Limits for messages.</summary>
public static class MessageLimits
{
    /// <summary>
    /// Maximum length of a payload in bytes. The target function's <c>limits: body</c> setting also
    /// applies.
    /// </summary>
    public const int PayloadBytesMax = 1024 * 1024;

    /// <summary>
    /// Maximum length of an idempotency, ordering or partition key in UTF-8 bytes.
    /// </summary>
    public const int KeyBytesMax = 255;

    /// <summary>Maximum delay in days.</summary>
    public const int DelayDaysMax = 400;

    /// <summary>Maximum delay.</summary>
    public static TimeSpan DelayMax { get; } = TimeSpan.FromDays(DelayDaysMax);
}
