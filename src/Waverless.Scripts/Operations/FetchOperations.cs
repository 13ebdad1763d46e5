using System.Net;
using Waverless.Invocations;
using Waverless.Scripts.Languages;
using Waverless.Wasm.Outbound;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>Sends the HTTP requests of one call, under the rules of <c>http_out</c>.</summary>
internal sealed class FetchOperations(OperationContext context) : IDisposable
{
    private const int ReadBytes = 8 << 10;

    private OutboundSession? _session;

    public async Task<ScriptReply> StartAsync(Operation operation)
    {
        if (operation.IsCancelled)
        {
            return default;
        }

        await context.ConfirmAsync();
        _session ??= new(
            OutboundClient.Of(context.App.Services),
            context.Call,
            context.App.Time,
            context.Ending
        )
        {
            Host = context.Host as INodeHost,
        };
        operation.Remainder = SendAsync(_session, operation);
        return default;
    }

    public void Dispose() => _session?.Dispose();

    private async Task<ScriptReply> SendAsync(OutboundSession session, Operation operation)
    {
        var options = new OperationOptions(
            operation.Json,
            "url",
            "method",
            "headers",
            "redirect",
            "webUrls",
            "decompress"
        );
        var (url, redirect) = (options.Text("url"), options.FindText("redirect") ?? "follow");
        if (redirect is not ("follow" or "manual" or "error"))
        {
            throw PlatformException.InvalidArgument("'redirect' must be follow, manual or error.");
        }

        using var exchange = session.Send(
            new(options.FindText("method") ?? "GET", url)
            {
                Headers = options.Pairs("headers"),
                Body = operation.Body is [] ? null : session.CreateBody(operation.Body),
                FollowsRedirects = redirect == "follow",
                HasWebUrls = options.Flag("webUrls"),
            }
        );
        operation.Abort = exchange;
        var response = await exchange.Response;
        if (redirect == "error" && response.Status is 301 or 302 or 303 or 307 or 308)
        {
            throw new PlatformException(
                new(
                    PlatformError.HttpFailed,
                    $"{exchange.Destination} sent a redirect, and 'redirect' is 'error'."
                )
            );
        }

        await using var body = new ReplyBuffer(context, operation);
        var buffer = new byte[ReadBytes];
        for (var count = 0; count != OutboundResponse.End; count = response.Read(buffer))
        {
            body.Write(buffer, 0, count);
            await response.Readable;
        }

        var codings = options.Flag("decompress") ? ContentCodings.Of(response.Headers) : [];
        var plain = ContentCodings.Decode(body, codings, () => new(context, operation));
        return Replies.Members(
            json =>
            {
                json.WriteNumber("status", response.Status);
                using var standard = new HttpResponseMessage((HttpStatusCode)response.Status);
                json.WriteString("statusText", standard.ReasonPhrase ?? "");
                json.WriteString("url", response.Url.AbsoluteUri);
                json.WriteBoolean("redirected", response.IsRedirected);
                if (codings.Length > 0)
                {
                    json.WriteBoolean("decompressed", plain is not null);
                }

                json.WriteHeaders(response.Headers);
            },
            plain ?? default
        );
    }
}
