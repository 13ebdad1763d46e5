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

/// <summary>A <see cref="ResponseBinder"/> in two steps: awaiting the value, and serializing it.</summary>
internal sealed record ResponseSteps(
    Func<FunctionContext, object?, ValueTask<object?>> Await,
    ResponseBinder Write
);
