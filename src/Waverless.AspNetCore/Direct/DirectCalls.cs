using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Functions;
using Waverless.Invocations;
using Yarp.ReverseProxy.Forwarder;

namespace Waverless.AspNetCore.Direct;

/// <summary>
/// Forwards requests to an app's own HTTP server (<c>call: direct</c>). Each request counts as a
/// normal invocation for limits, metrics and shutdown.
/// </summary>
internal sealed class DirectCalls(NodeAccess node, CallerIdentity callers, TimeSpan silenceMax)
{
    private readonly Lazy<IHttpForwarder> _forwarder = new(Forwarders.Create);
    private readonly ForwarderRequestConfig _defaultConfig = CreateConfig(silenceMax);

    public async Task HandleAsync(HttpContext context, DeployedFunction function, string? partition)
    {
        if (callers.RejectFairnessKey(context, out var fairnessKey) is { } invalid)
        {
            await invalid;
            return;
        }

        RequestBody.SetServerLimit(context, function.Manifest.Limits.Body);

        // The function's timeout determines how long the app may take to begin its response.
        var timeout = function.Manifest.Limits.Timeout;
        var config = timeout <= silenceMax ? _defaultConfig : CreateConfig(timeout);
        var exchange = new ForwardedExchange(context, _forwarder.Value, config);
        var call = new InvocationRequest(function.Address)
        {
            Target = function,
            Trigger = TriggerKind.Http,
            PartitionKey = partition,
            FairnessKey = fairnessKey,
            Trace = TraceHeaders.Incoming(context),
            HttpMethod = context.Request.Method,
            HttpPath = context.Request.Path.Value,
            StreamBytes = RequestBody.HasBody(context) ? context.Request.ContentLength : 0,
            Exchange = exchange,
        };
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted,
            node.DrainOver
        );
        var result = await node.Invoker.InvokeAsync(call, ending.Token);
        if (!result.IsCompleted && !context.Response.HasStarted)
        {
            context.Response.Clear();
            await FunctionResponder.WriteAsync(context, result);
        }
        else if (result.IsCompleted && !exchange.IsForwarded && node.HasMiddleware)
        {
            // A middleware has answered in place of the app.
            await FunctionResponder.WriteAsync(context, result);
        }
    }

    private static ForwarderRequestConfig CreateConfig(TimeSpan silence) =>
        new() { Version = HttpVersion.Version11, ActivityTimeout = silence };
}

/// <summary>
/// Creates the HTTP forwarder, which is available only through a service container.
/// </summary>
internal static class Forwarders
{
    /// <summary>
    /// Creates a forwarder without a logger. A logger would write two lines for each request, and
    /// the result of the invocation already contains any failure.
    /// </summary>
    public static IHttpForwarder Create() =>
        new ServiceCollection()
            .AddSingleton(typeof(ILogger<>), typeof(NullLogger<>))
            .AddHttpForwarder()
            .BuildServiceProvider()
            .GetRequiredService<IHttpForwarder>();
}
