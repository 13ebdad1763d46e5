namespace Waverless.Invocations;

/// <summary>
/// Calls functions from host code. Thread-safe. Calls wait until the node is ready.
/// </summary>
public interface IFunctionInvoker
{
    /// <summary>Calls a function and waits for its response.</summary>
    /// <param name="request">The call.</param>
    /// <param name="ct">Cancels the call. The invocation ends soon after.</param>
    /// <returns>
    /// The result. Failures of the function and rejected calls are returned, not thrown.
    /// </returns>
    ValueTask<InvocationResult> InvokeAsync(
        InvocationRequest request,
        CancellationToken ct = default
    );
}
