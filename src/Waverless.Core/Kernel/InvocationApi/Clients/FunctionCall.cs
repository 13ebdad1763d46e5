using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Waverless.Concurrency;

namespace Waverless.Invocations;

/// <summary>
/// A running call of a function. Await it to get the value that the function returns.
/// </summary>
/// <typeparam name="T">Type of the value.</typeparam>
public sealed class FunctionCall<T>
{
    private readonly Task<InvocationResult> _running;
    private readonly Func<InvocationResult, T> _read;

    internal FunctionCall(Task<InvocationResult> running, Func<InvocationResult, T> read) =>
        (_running, _read) = (running, read);

    /// <summary>Contract of the value. Null if the function does not return JSON.</summary>
    internal JsonTypeInfo<T>? Contract { get; init; }

    /// <summary>Returns an awaiter for the value.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function failed or responded with an HTTP status of 400 or higher.
    /// </exception>
    public TaskAwaiter<T> GetAwaiter() => AsTask().GetAwaiter();

    /// <summary>Returns a task for the value, for example for <see cref="Task.WhenAll(Task[])"/>.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function failed or responded with an HTTP status of 400 or higher.
    /// </exception>
    public async Task<T> AsTask()
    {
        CallerContext.Leave();
        return _read(await _running);
    }

    /// <summary>
    /// Returns the result with its status, headers and body. A failure of the function is a result
    /// too, not an exception.
    /// </summary>
    public Task<InvocationResult> AsResultAsync() => _running;
}
