using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Microsoft.AspNetCore.Builder;

/// <summary>
/// Extension methods that let the host's own endpoints return the result of a function.
/// </summary>
public static class WaverlessHttpResultExtensions
{
    /// <summary>
    /// Converts the result of an invocation to an HTTP result with the same status, headers and body
    /// as if the function had been called over HTTP. Failures become problem details.
    /// </summary>
    /// <param name="result">Result of the invocation.</param>
    public static IResult ToHttpResult(this InvocationResult result) => new FunctionResult(result);

    /// <summary>
    /// Converts a typed client's call to an HTTP result, as if the function had been called over
    /// HTTP. The response is sent only after the function has ended.
    /// </summary>
    /// <typeparam name="T">Type of the value that the function returns.</typeparam>
    /// <param name="call">The running call.</param>
    public static IResult ToHttpResult<T>(this FunctionCall<T> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        return new CallResult<T>(call);
    }

    /// <summary>Lets a function that returns this result commit its writes with any status.</summary>
    /// <param name="result">The result, such as <c>Results.Problem()</c>.</param>
    /// <remarks>An event then ends without a retry and without a dead letter.</remarks>
    public static IResult WithCommit(this IResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        return new CommittingResult(result);
    }

    private sealed class CallResult<T>(FunctionCall<T> call) : IResult
    {
        public async Task ExecuteAsync(HttpContext httpContext)
        {
            var result = await call.AsResultAsync();
            if (
                call.Contract is { } declared
                && result is { IsCompleted: true, HttpStatus: 200, Body.IsEmpty: false }
                && httpContext.RequestServices?.GetService<HostJson>() is { } host
            )
            {
                var type = host.ContractOf(declared);
                try
                {
                    result = result with
                    {
                        Body = JsonSerializer.SerializeToUtf8Bytes(await call, type),
                    };
                }
                catch (Exception e) when (e is InvocationRefusedException or NotSupportedException)
                {
                    // The function has committed, and JSON can write its result but not read it.
                }
            }

            await new FunctionResult(result).ExecuteAsync(httpContext);
        }
    }

    private sealed class FunctionResult(InvocationResult result) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            if (!result.IsCompleted)
            {
                FailureDetails.ApplyTo(httpContext);
            }

            return FunctionExceptions.Rethrow(httpContext, result)
                ?? FunctionResponder.WriteAsync(httpContext, result);
        }
    }
}
