using System.Net.Http.Headers;

namespace Waverless.Functions;

/// <summary>
/// Thrown by a function that must run again later. An event uses no attempt, and an HTTP caller gets the
/// status 429.
/// </summary>
/// <param name="delay">The delay, which the node limits to 100 ms to 24 hours. Null for one second.</param>
public sealed class RetryLaterException(TimeSpan? delay)
    : WaverlessException(FunctionStatus.Overloaded, "A later retry was requested.", null)
{
    /// <summary>Asks for the retry that an HTTP response has requested.</summary>
    /// <param name="retryAfter">The header <c>Retry-After</c>. Null for a delay of one second.</param>
    public RetryLaterException(RetryConditionHeaderValue? retryAfter)
        : this(retryAfter?.Delta ?? (retryAfter?.Date - TimeProvider.System.GetUtcNow())) { }

    /// <summary>The requested delay. Null if none was given.</summary>
    public TimeSpan? Delay => delay;
}
