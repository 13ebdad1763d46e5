namespace Waverless.Apps;

/// <summary>
/// Resource limits of a function. The limits of an app are the defaults of its functions. The app's
/// <see cref="Concurrency"/> and <see cref="Queue"/> also apply to the whole app.
/// </summary>
public sealed record FunctionLimits
{
    /// <summary>Default value of <see cref="Memory"/>: 64 MiB.</summary>
    public const long MemoryDefault = 64L << 20;

    /// <summary>
    /// Smallest allowed value of <see cref="Memory"/>: one WebAssembly page, 64 KiB.
    /// </summary>
    public const long MemoryMin = 64L << 10;

    /// <summary>
    /// Largest allowed value of <see cref="Memory"/>: the address space of a 32-bit guest, 4 GiB.
    /// </summary>
    public const long MemoryMax = 4L << 30;

    /// <summary>Default value of <see cref="Concurrency"/>.</summary>
    public const int ConcurrencyDefault = 256;

    /// <summary>Largest allowed value of <see cref="Concurrency"/>.</summary>
    public const int ConcurrencyMax = 65_536;

    /// <summary>Default value of <see cref="Queue"/>.</summary>
    public const int QueueDefault = 1_024;

    /// <summary>Largest allowed value of <see cref="Queue"/>.</summary>
    public const int QueueMax = 1_048_576;

    /// <summary>Largest allowed value of <see cref="BacklogPerKey"/>.</summary>
    internal const int BacklogPerKeyMax = 5_000_000;

    /// <summary>Default value of <see cref="Body"/>: 16 MiB.</summary>
    public const long BodyDefault = 16L << 20;

    /// <summary>Largest allowed value of <see cref="Body"/>: 1 GiB.</summary>
    public const long BodyMax = 1L << 30;

    /// <summary>Default value of <see cref="Timeout"/>: 30 seconds.</summary>
    public static readonly TimeSpan TimeoutDefault = TimeSpan.FromSeconds(30);

    /// <summary>Smallest allowed value of <see cref="Timeout"/>: 1 millisecond.</summary>
    public static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    /// <summary>Largest allowed value of <see cref="Timeout"/>: 24 hours.</summary>
    public static readonly TimeSpan TimeoutMax = TimeSpan.FromHours(24);

    /// <summary>Limits with all default values.</summary>
    public static FunctionLimits Default { get; } = new();

    /// <summary>Maximum memory of one instance in bytes. Default: 64 MiB.</summary>
    public long Memory { get; init; } = MemoryDefault;

    /// <summary>Maximum duration of one invocation. Default: 30 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeoutDefault;

    /// <summary>Maximum number of concurrent invocations. Default: 256.</summary>
    public int Concurrency { get; init; } = ConcurrencyDefault;

    /// <summary>
    /// Maximum number of waiting invocations. Default: 1,024. 0 means that invocations above the
    /// concurrency limit are rejected.
    /// </summary>
    public int Queue { get; init; } = QueueDefault;

    /// <summary>Maximum size of a request body in bytes. Default: 16 MiB.</summary>
    public long Body { get; init; } = BodyDefault;

    /// <summary>Backlog quota of each fairness key. Null for the host's setting.</summary>
    /// <remarks>Not public, because the public properties are part of the hashes of stored apps.</remarks>
    internal int? BacklogPerKey { get; init; }
}
