using System.ComponentModel;
using System.Security.Claims;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Invocations;

/// <summary>
/// Makes the function calls of classes marked with <c>[FunctionClient]</c>. An instance that is
/// resolved from a function's service scope makes the calls on behalf of that function.
/// </summary>
/// <param name="invoker">Calls functions from host code.</param>
public sealed class FunctionCaller(IFunctionInvoker invoker)
{
    /// <summary>Function to which the service scope belongs. Null in host code.</summary>
    internal FunctionContext? Context { get; set; }

    /// <summary>User that the called functions receive. Null for an anonymous user.</summary>
    internal ClaimsPrincipal? User { get; init; }

    /// <summary>Scope whose carried values the functions receive. Null if the caller has none.</summary>
    internal IServiceProvider? Scope { get; init; }

    /// <summary>
    /// Returns a caller that calls functions on behalf of a user. The authorization rules of the
    /// functions are not checked.
    /// </summary>
    /// <param name="user">User that the called functions receive.</param>
    /// <exception cref="InvalidOperationException">Called from a function instead of host code.</exception>
    public FunctionCaller For(ClaimsPrincipal user)
    {
        ArgumentNullException.ThrowIfNull(user);
        return Context is null
            ? new FunctionCaller(invoker) { User = user, Scope = Scope }
            : throw new InvalidOperationException(
                $"'{Context.Address}' cannot call functions for a user; only host code can do so. Pass the "
                    + "user's name as a parameter."
            );
    }

    /// <summary>Calls a function. Used by generated code.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Arguments of the call.</param>
    /// <param name="ct">Cancels the call.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionCall<InvocationResult> Call(
        string function,
        FunctionInput input,
        CancellationToken ct
    ) =>
        Call(
            function,
            input,
            (callee, result) =>
            {
                CallResponse.ThrowIfNotCompleted(Context?.Address, callee, result);
                return result;
            },
            ct
        );

    /// <summary>Calls a function that returns text. Used by generated code.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Arguments of the call.</param>
    /// <param name="ct">Cancels the call.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionCall<string> CallText(
        string function,
        FunctionInput input,
        CancellationToken ct
    ) => Call(function, input, (callee, result) => EnsureSuccess(callee, result).Text, ct);

    /// <summary>Calls a function that returns bytes. Used by generated code.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Arguments of the call.</param>
    /// <param name="ct">Cancels the call.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionCall<byte[]> CallBytes(
        string function,
        FunctionInput input,
        CancellationToken ct
    ) =>
        Call(function, input, (callee, result) => EnsureSuccess(callee, result).Body.ToArray(), ct);

    /// <summary>Calls a function that returns JSON. Used by generated code.</summary>
    /// <typeparam name="T">Type of the value that the function returns.</typeparam>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Arguments of the call.</param>
    /// <param name="type">Metadata for deserializing the response.</param>
    /// <param name="ct">Cancels the call.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionCall<T> CallJson<T>(
        string function,
        FunctionInput input,
        JsonTypeInfo<T> type,
        CancellationToken ct
    ) =>
        Call(
            function,
            input,
            (callee, result) => CallResponse.Read(Context?.Address, callee, result, type)!,
            ct
        );

    private FunctionCall<T> Call<T>(
        string function,
        FunctionInput input,
        Func<FunctionAddress, InvocationResult, T> read,
        CancellationToken ct
    )
    {
        var callee = FunctionAddress.Parse(function);
        return new(RunAsync(callee, input, ct), result => read(callee, result));
    }

    private InvocationResult EnsureSuccess(FunctionAddress callee, InvocationResult result)
    {
        CallResponse.ThrowIfFailed(Context?.Address, callee, result);
        return result;
    }

    private async Task<InvocationResult> RunAsync(
        FunctionAddress function,
        FunctionInput input,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(input);
        var payload = input.ToPayload();
        return Context is { } context
            ? await context.CallAsync(function, payload, null, ct)
            : await invoker.InvokeAsync(
                new InvocationRequest(function, payload)
                {
                    User = User,
                    Carried = Scope?.GetService<CarriedServices>()?.Read(Scope),
                },
                ct
            );
    }
}
