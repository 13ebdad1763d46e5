using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Converts the return value of a delegate to an invocation result.</summary>
/// <param name="context">Context of the invocation.</param>
/// <param name="returned">
/// Value that the delegate returned, which may be a task. Null if the delegate returns void.
/// </param>
internal delegate ValueTask<InvocationResult> ResponseBinder(
    FunctionContext context,
    object? returned
);
