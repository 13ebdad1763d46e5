using Waverless.Invocations;

namespace Waverless.Runtime.Middleware;

/// <summary>Runs the remaining middleware and the function or step. Call it at most once per run.</summary>
/// <param name="context">The context that the middleware has received.</param>
/// <returns>The result, which is not committed yet. Exceptions of .NET code are not caught.</returns>
public delegate ValueTask<InvocationResult> MiddlewareNext(MiddlewareContext context);

/// <summary>Surrounds each run of a function, and each attempt of a workflow step.</summary>
public interface IFunctionMiddleware
{
    /// <summary>Handles one run. After a conflict or for a retry, the method is called again.</summary>
    /// <param name="context">Describes the run.</param>
    /// <param name="next">Continues the run. If it throws or fails, the run is always rolled back.</param>
    /// <returns>The result of <paramref name="next"/>, or another result.</returns>
    ValueTask<InvocationResult> InvokeAsync(MiddlewareContext context, MiddlewareNext next);
}
