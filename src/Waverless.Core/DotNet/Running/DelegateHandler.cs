using System.Reflection;
using System.Runtime.CompilerServices;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Calls a delegate with its bound arguments.</summary>
internal sealed class DelegateHandler
{
    private readonly Delegate _function;
    private readonly MethodInvoker _invoker;
    private readonly ParameterBinder[] _binders;
    private readonly int _payloadIndex;
    private readonly ResponseBinder _response;
    private readonly bool _needsBytes;
    private readonly Func<FunctionContext, ValueTask<object?>>? _readPayload;

    public DelegateHandler(
        Delegate function,
        ParameterBinder[] binders,
        int payloadIndex,
        List<FunctionParameter> payloads,
        ResponseBinder response
    )
    {
        _function = function;
        _binders = binders;
        _payloadIndex = payloadIndex;
        _response = response;
        _needsBytes = payloads.Exists(payload =>
            payload.Type != typeof(Payload) && !PayloadTypes.IsStream(payload.Type)
        );
        _readPayload = payloads.FirstOrDefault()?.Read;

        // Call the delegate's Invoke method, not its target method. The target method may take a
        // closure object as an extra first parameter.
        _invoker = MethodInvoker.Create(function.GetType().GetMethod("Invoke")!);
    }

    public required Func<Type, ResponseSteps> CreateSteps { get; init; }

    private ResponseSteps Steps => field ??= CreateSteps(_function.Method.ReturnType);

    public ValueTask<InvocationResult> InvokeAsync(FunctionContext context) =>
        _readPayload is not null || (_needsBytes && context.Payload.Reader is not null)
            ? InvokeBufferedAsync(context)
            : InvokeNow(context);

    private async ValueTask<InvocationResult> InvokeBufferedAsync(FunctionContext context)
    {
        if (_readPayload is not null)
        {
            return await InvokeNow(context, await _readPayload(context));
        }

        await context.BufferPayloadAsync();
        return await InvokeNow(context);
    }

    private ValueTask<InvocationResult> InvokeNow(FunctionContext context, object? payload = null)
    {
        var few = default(FewArguments);
        Span<object?> arguments =
            _binders.Length <= FewArguments.Count
                ? ((Span<object?>)few)[.._binders.Length]
                : new object?[_binders.Length];
        for (var i = 0; i < arguments.Length; i++)
        {
            if (i != _payloadIndex)
            {
                arguments[i] = _binders[i](context);
            }
        }

        // Read the payload last, so that one response reports the validation errors of both the
        // payload and the other parameters.
        if (_payloadIndex >= 0)
        {
            arguments[_payloadIndex] = payload ?? _binders[_payloadIndex](context);
        }

        InputValidation.ThrowIfInvalid(context);
        if (
            context.Middleware?.Deferred?.TryDefer(
                arguments.ToArray(),
                CallAsync,
                Steps.Write.Invoke
            ) == true
        )
        {
            return default;
        }

        return _response(context, _invoker.Invoke(_function, arguments));
    }

    private ValueTask<object?> CallAsync(FunctionContext context, object?[] arguments) =>
        Steps.Await(context, _invoker.Invoke(_function, arguments.AsSpan()));

    [InlineArray(Count)]
    private struct FewArguments
    {
        public const int Count = 8;
        private object? _first;
    }
}
