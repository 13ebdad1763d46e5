using System.Globalization;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Outputs;
using Waverless.Invocations;
using Yarp.ReverseProxy.Forwarder;

namespace Waverless.AspNetCore.Direct;

/// <summary>Forwards one request to the app's own server and returns the response.</summary>
internal sealed class ForwardedExchange(
    HttpContext context,
    IHttpForwarder forwarder,
    ForwarderRequestConfig config
) : HttpTransformer, IHttpExchange
{
    // The host name is a placeholder, because every connection goes to the app's process.
    private const string Server = "http://app";

    private string _call = "";
    private Action? _onResponse;

    public bool IsForwarded => _onResponse is not null;

    public async ValueTask<InvocationResult> ForwardAsync(
        AppServer server,
        ulong call,
        Action responding,
        CancellationToken ct
    )
    {
        _call = call.ToString(CultureInfo.InvariantCulture);
        _onResponse = responding;
        var error = await forwarder.SendAsync(context, Server, server.Client, config, this, ct);
        if (error == ForwarderError.None)
        {
            return InvocationResult.Completed();
        }

        if (!context.Response.HasStarted)
        {
            ct.ThrowIfCancellationRequested();
        }

        return ForwardFailures.ToResult(error, context.GetForwarderErrorFeature()?.Exception);
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        await base.TransformRequestAsync(
            httpContext,
            proxyRequest,
            destinationPrefix,
            cancellationToken
        );
        proxyRequest.RequestUri = RequestTarget.Build(Server, httpContext);
        ExchangeHeaders.Set(proxyRequest.Headers, httpContext, _call);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext,
        HttpResponseMessage? proxyResponse,
        CancellationToken cancellationToken
    )
    {
        if (proxyResponse is not null)
        {
            _onResponse?.Invoke();
        }

        var hasBody = await base.TransformResponseAsync(
            httpContext,
            proxyResponse,
            cancellationToken
        );
        FunctionResponder.AddHeaders(httpContext);
        if (proxyResponse?.Content.Headers.ContentType?.MediaType == MediaType.Events)
        {
            LiveResponse.PrepareFunctionEvents(httpContext);

            // Send the headers now. Otherwise, the caller would not receive them until the first
            // server-sent event.
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        }

        return hasBody;
    }
}
