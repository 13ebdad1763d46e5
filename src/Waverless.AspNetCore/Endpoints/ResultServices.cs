using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Keeps the host's JSON options out of the results that calls and jobs read or store.</summary>
internal sealed class ResultServices(IServiceProvider scope, IOptions<JsonOptions> json)
    : IServiceProvider
{
    private static readonly ConditionalWeakTable<FunctionInputs, IOptions<JsonOptions>> _options =
    [];

    /// <summary>Returns the services for a result with a value.</summary>
    /// <remarks>Host code can pass a result on as its own HTTP response.</remarks>
    public static IServiceProvider For(FunctionContext context) =>
        !WebPayload.IsRequest(context)
        && context is { Call.Trigger: not TriggerKind.Host, Inputs: { } function }
            ? new ResultServices(
                context.Services,
                _options.GetOrAdd(function, Create, context.HostJson)
            )
            : context.Services;

    public object? GetService(Type serviceType) =>
        serviceType == typeof(IOptions<JsonOptions>) ? json : scope.GetService(serviceType);

    private static IOptions<JsonOptions> Create(
        FunctionInputs function,
        JsonSerializerOptions? host
    )
    {
        var created = new JsonOptions();
        var options = created.SerializerOptions;
        if (function.Json?.Invoke() is { TypeInfoResolver: { } resolver } own)
        {
            options.TypeInfoResolverChain.Insert(0, resolver);
            options.PropertyNamingPolicy = own.PropertyNamingPolicy;
            options.ReferenceHandler = own.ReferenceHandler;
            own.Converters.ToList().ForEach(options.Converters.Add);
        }

        if (host?.TypeInfoResolver is { } native)
        {
            options.TypeInfoResolverChain.Add(native);
        }

        return Options.Create(created);
    }
}
