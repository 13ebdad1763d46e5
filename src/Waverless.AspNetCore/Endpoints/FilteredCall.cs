using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Runs endpoint filters between the binding of a function's arguments and its response.</summary>
/// <param name="chain">The filters.</param>
/// <param name="http">The request.</param>
/// <param name="carried">Values that the call has copied from the request. Null if there are none.</param>
internal sealed class FilteredCall(
    EndpointFilterDelegate chain,
    HttpContext http,
    CarriedServices? carried
) : IRunFilter
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly string? _values = carried?.Read(http.RequestServices);
    private TaskCompletionSource? _filtering;
    private ResponseState? _initial;

    public bool HasAccepted { get; private set; }

    /// <summary>Waits for a call and its filters, because the server reuses the request's context.</summary>
    public async ValueTask<InvocationResult> EndAsync(ValueTask<InvocationResult> running)
    {
        try
        {
            return await running;
        }
        finally
        {
            lock (_lock)
            {
                _ended.SetResult();
            }

            await (_filtering?.Task ?? Task.CompletedTask);
        }
    }

    public async ValueTask<InvocationResult> RunAsync(IInvocationHost host)
    {
        var run = ((INodeHost)host).Middleware!;
        var call = run.Deferred!;
        var arguments = await BindAsync(call);
        if (call is { Function.CanDeferCall: true, IsBound: false })
        {
            // The entity of the key event was deleted.
            return await call.InvokeAsync();
        }

        var isCheck = run.Call is { IsDryRun: true, Request.Filter: not null };
        Task<object?>? code = null;
        ResponseState? accepted = null;
        object? value;
        int status;
        var filtering = Begin();
        try
        {
            // A run that was rolled back must leave no status or cookie.
            _initial?.Restore();
            _initial ??= new(http.Response);
            value = await chain(new FilterContext(http, arguments, NextAsync));
            status = http.Response.StatusCode;
            run.Call.CanRunAgain &= !http.Response.HasStarted || (code is null && status >= 400);
        }
        catch (Exception) when (isCheck && HasAccepted)
        {
            // The filter expected the function's value. The caller receives the stored response.
            return InvocationResult.Completed();
        }
        finally
        {
            // In a check, later headers were derived from an empty result.
            accepted?.Restore();
            filtering.SetResult();

            // The run must not end, or commit, while the function is running.
            await Task.WhenAny(code ?? Task.CompletedTask);
        }

        var result = await RespondAsync(call, value, code);
        result =
            result.HttpStatus == 200 && status != 200
                ? result.WithHttp(status, result.HttpHeaders)
                : result;
        if (
            code is { IsCompletedSuccessfully: true, Result: { } returned }
            && result.HttpStatus < 400
            && !ReferenceEquals(value, returned)
        )
        {
            ThrowIfRetyped(run.Call, ReturnTypes.ValueOf(call.Function.Method), value);
        }

        if (FailureOf(run.Call, code, result) is { } failure)
        {
            run.Fail(failure);
        }

        return result;

        async ValueTask<object?> NextAsync(EndpointFilterInvocationContext _)
        {
            Accept(run.Call, code is not null || filtering.Task.IsCompleted);
            accepted = isCheck ? new(http.Response) : null;
            code = isCheck ? Task.FromResult<object?>(Results.Empty) : CallAsync(run, call);
            return await Task.WhenAny(code, _ended.Task) == code ? await code : throw Ended();
        }
    }

    private static OperationCanceledException Ended() => new("The call has ended.");

    // Calling code reads the declared type, and would get an empty object from an envelope.
    private static void ThrowIfRetyped(Invocation call, Type declared, object? value)
    {
        var isAwaited =
            call.Trigger is TriggerKind.Rpc or TriggerKind.Host
            || JobTag.Of(call.Event)?.Caller is not null;
        value =
            value is IValueHttpResult wrapped && !declared.IsInstanceOfType(value)
                ? wrapped.Value
                : value;
        if (
            isAwaited
            && call.Request?.Filter is null
            && declared != typeof(void)
            && value is not null
            && !declared.IsInstanceOfType(value)
        )
        {
            throw new InvalidOperationException(
                $"A filter of '{call.Address}' replaced its {declared.Name} with another type in a call from "
                    + "code. Add the filter with AddEndpointFilter(), which applies only to HTTP requests."
            );
        }
    }

    private static async ValueTask<IList<object?>?> BindAsync(DeferredCall call) =>
        call.Function.CanDeferCall
            ? await call.GetArgumentsAsync()
            : call.Function.Method?.GetParameters() switch
            {
                [] => [],
                [var only] when only.ParameterType == typeof(FunctionContext) => [call.Context],
                _ => null,
            };

    private static async Task<object?> CallAsync(InvocationMiddleware run, DeferredCall call)
    {
        try
        {
            if (!call.IsBound)
            {
                return await call.InvokeAsync();
            }

            var value = await call.CallAsync();
            return ReturnTypes.ValueOf(call.Function.Method) == typeof(void)
                ? Results.Empty
                : value;
        }
        catch (Exception thrown)
        {
            run.Fail(thrown);
            throw;
        }
    }

    private static ValueTask<InvocationResult> RespondAsync(
        DeferredCall call,
        object? value,
        Task<object?>? code
    )
    {
        var (context, type) = (call.Context, ReturnTypes.ValueOf(call.Function.Method));
        var isOwn = value is null
            ? code is { IsCompletedSuccessfully: true, Result: null }
            : type.IsInstanceOfType(value);
        return value switch
        {
            _ when value == Results.Empty => new(InvocationResult.Completed()),
            _ when isOwn && call.IsBound => call.RespondAsync(value),
            InvocationResult result => new(result),
            FunctionResponse response => new(
                response.ToResult(context, item => context.HostJson!.GetTypeInfo(item))
            ),
            IResult => context.AnswerResultAsync(value),
            string text => new(context.AnswerText(text)),
            null => new(InvocationResult.Completed("null"u8.ToArray(), context.JsonMediaType)),
            _ => context.AnswerResultAsync(TypedResults.Ok(value)),
        };
    }

    /// <summary>Returns why a run that has a response must not commit. Null if it may commit.</summary>
    private static InvocationRefusedException? FailureOf(
        Invocation call,
        Task<object?>? code,
        in InvocationResult result
    )
    {
        if (
            code is
            {
                IsCompletedSuccessfully: true,
                Result: InvocationResult { IsCompleted: false } failed
            }
        )
        {
            return new(failed.Status, failed.Error ?? $"{failed.Status}");
        }

        // A rejection must not use up an idempotency key.
        return code is null && result.IsErrorResponse && call.Participant is not null
            ? new(
                InvocationStatus.BadPayload,
                $"A filter of '{call.Address}' responded with status {result.HttpStatus}."
            )
            : null;
    }

    private TaskCompletionSource Begin()
    {
        lock (_lock)
        {
            return _ended.Task.IsCompleted
                ? throw Ended()
                : _filtering = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private void Accept(Invocation call, bool isRepeated)
    {
        if (_ended.Task.IsCompleted)
        {
            throw Ended();
        }

        if (isRepeated)
        {
            throw new InvalidOperationException(
                $"A filter of '{call.Address}' called 'next' twice in one transaction, or after it returned."
            );
        }

        if (carried?.Read(http.RequestServices) != _values)
        {
            throw new InvalidOperationException(
                $"A filter of '{call.Address}' changed a value of CarryScoped() after it was copied. Set the "
                    + "value in a middleware of ASP.NET Core."
            );
        }

        HasAccepted = true;
    }

    private sealed class ResponseState(HttpResponse response)
    {
        private readonly int _status = response.StatusCode;
        private readonly KeyValuePair<string, StringValues>[] _headers = [.. response.Headers];

        public void Restore()
        {
            if (!response.HasStarted)
            {
                response.StatusCode = _status;
                response.Headers.Clear();
                Array.ForEach(_headers, header => response.Headers[header.Key] = header.Value);
            }
        }
    }
}
