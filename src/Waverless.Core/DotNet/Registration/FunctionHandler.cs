using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Calls a .NET function whose parameters and return value are already bound.</summary>
/// <param name="context">Context of the invocation.</param>
/// <returns>The function's result. Exceptions of the function are not caught.</returns>
internal delegate ValueTask<InvocationResult> FunctionHandler(FunctionContext context);
