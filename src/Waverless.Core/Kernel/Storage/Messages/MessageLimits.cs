namespace Waverless.Kv;

/// <summary>Limits for messages.</summary>
public static class MessageLimits
{
    /// <summary>
    /// Maximum length in bytes of a payload that is stored in its message. A larger payload is stored as
    /// an object, up to the target function's <c>limits: body</c> setting.
    /// </summary>
    /// <remarks>
    /// A custom storage engine refuses a larger payload. So does a cluster while one of its hosts has
    /// release 1.4.0.
    /// </remarks>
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
