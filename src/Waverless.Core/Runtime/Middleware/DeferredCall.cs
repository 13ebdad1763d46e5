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
    private Func<FunctionContext, object?[], ValueTask<InvocationResult>>? _call;
    private object?[] _arguments = [];
    private bool _hasStarted;
    private bool _isDeferred;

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
        return _call is null ? result : await _call(context, _arguments);
    }

    /// <inheritdoc cref="MiddlewareBinding.TryDefer"/>
    public bool TryDefer(
        object?[] arguments,
        Func<FunctionContext, object?[], ValueTask<InvocationResult>> call
    )
    {
        (_arguments, _call) = (arguments, call);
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

    /// <summary>Returns whether the host has middleware.</summary>
    public static bool IsUsed(FunctionContext context) => context is { Call.HasMiddleware: true };

    /// <summary>Records the arguments. Returns true if the handler must return without its call.</summary>
    public static bool TryDefer(
        FunctionContext context,
        object?[] arguments,
        Func<FunctionContext, object?[], ValueTask<InvocationResult>> call
    ) => context?.Middleware?.Deferred?.TryDefer(arguments, call) == true;

    /// <summary>Creates the handler of a function that takes its input and its context.</summary>
    internal static ManagedFunction Bind<T>(
        FunctionDeclaration declaration,
        JsonTypeInfo<T> type,
        Func<T, FunctionContext, ValueTask<InvocationResult>> handler
    ) =>
        (declaration with { CanDeferCall = true }).Bind(async context =>
        {
            var input = await context.ReadNeededJsonAsync(type);
            return
                IsUsed(context)
                && TryDefer(context, [input, context], (own, all) => handler((T)all[0]!, own))
                ? default
                : await handler(input, context);
        });
}
