using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Executes ASP.NET Core <c>IResult</c> values through a callback, because this assembly does not reference
/// ASP.NET Core.
/// </summary>
internal sealed class HostResults
{
    /// <summary>
    /// Callback that runs an <c>IResult</c> with the services of the invocation. Null if the host has
    /// no HTTP endpoints.
    /// </summary>
    public Func<
        IServiceProvider,
        object,
        CancellationToken,
        ValueTask<InvocationResult>
    >? Run { get; set; }

    /// <summary>
    /// Callback that returns the value that an <c>IResult</c> writes as JSON. For other kinds of results,
    /// returns the result itself. Null if the host has no HTTP endpoints.
    /// </summary>
    public Func<object, (object? Value, bool IsJson)>? ContentOf { get; set; }
}
