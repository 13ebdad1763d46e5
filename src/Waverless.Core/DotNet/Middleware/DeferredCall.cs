using System.ComponentModel;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime.Middleware;

/// <summary>Separates the binding of a .NET function from its call if middleware needs arguments.</summary>
internal sealed class DeferredCall(ManagedFunction function, FunctionContext context)
{
    private Task<InvocationResult>? _binding;
    private Func<FunctionContext, object?[], ValueTask<object?>>? _call;
    private Func<FunctionContext, object?, ValueTask<InvocationResult>>? _respond;
    private object?[] _arguments = [];
    private bool _hasStarted;
    private bool _isDeferred;

    public ManagedFunction Function => function;

    public FunctionContext Context => context;

    public bool IsBound => _call is not null;

    /// <summary>Calls the bound function, and returns its value. Undefined if it has none.</summary>
    public ValueTask<object?> CallAsync() => _call!(context, _arguments);

    /// <summary>Serializes a value of the function's return type.</summary>
    public ValueTask<InvocationResult> RespondAsync(object? value) => _respond!(context, value);

    public async ValueTask<IList<object?>> GetArgumentsAsync()
    {
        if (!_hasStarted && function.CanDeferCall)
        {
            _isDeferred = true;
            await (_binding ??= BindAsync());
        }

        return _arguments;
    }

    public async ValueTask<InvocationResult> InvokeAsync()
    {
        _hasStarted = true;
        if (_binding is null)
        {
            return await function.Handler(context);
        }

        // A handler can end without a call, for example if its entity was deleted.
        var result = await _binding;
        return IsBound ? await RespondAsync(await CallAsync()) : result;
    }

    /// <inheritdoc cref="MiddlewareBinding.TryDefer"/>
    public bool TryDefer(
        object?[] arguments,
        Func<FunctionContext, object?[], ValueTask<object?>> call,
        Func<FunctionContext, object?, ValueTask<InvocationResult>> respond
    )
    {
        (_arguments, _call, _respond) = (arguments, call, respond);
        return _isDeferred;
    }

    private async Task<InvocationResult> BindAsync() => await function.Handler(context);
}

/// <summary>Passes the arguments of a function to middleware. For generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MiddlewareBinding
{
    /// <summary>Declares the method, and whether its handler calls <see cref="TryDefer"/>.</summary>
    public static FunctionBuilder Declare(
        FunctionBuilder builder,
        Func<MethodInfo?> method,
        bool canDefer
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Change(declared => declared with { FindMethod = method, CanDeferCall = canDefer });
        return builder;
    }

    /// <summary>Returns whether the run has middleware or endpoint filters.</summary>
    public static bool IsUsed(FunctionContext context) => context is { Call.HasMiddleware: true };

    /// <summary>Records the arguments. Returns true if the handler must return without its call.</summary>
    public static bool TryDefer(
        FunctionContext context,
        object?[] arguments,
        Func<FunctionContext, object?[], ValueTask<object?>> call,
        Func<FunctionContext, object?, ValueTask<InvocationResult>> respond
    ) => context?.Middleware?.Deferred?.TryDefer(arguments, call, respond) == true;

    /// <summary>Creates the handler of a function that takes its context, and maybe an input.</summary>
    internal static ManagedFunction Bind<TIn, TOut>(
        FunctionDeclaration declaration,
        JsonTypeInfo<TIn>? type,
        Func<TIn, FunctionContext, ValueTask<TOut>> handler,
        ResponseWriter<TOut> write
    ) =>
        (declaration with { CanDeferCall = true }).Bind(async context =>
        {
            var input = type is null ? default! : await context.ReadNeededJsonAsync(type);
            return
                IsUsed(context)
                && TryDefer(
                    context,
                    type is null ? [context] : [input, context],
                    async (own, all) => await handler((TIn)all[0]!, own),
                    (own, value) => new(write(own, (TOut)value!))
                )
                ? default
                : write(context, await handler(input, context));
        });
}
