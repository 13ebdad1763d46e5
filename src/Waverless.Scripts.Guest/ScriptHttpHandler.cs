using System.Net;
using Waverless.Scripts.Engine;

namespace Waverless.Scripts;

/// <summary>Sends HTTP requests through the host, which applies the manifest's <c>http_out</c>.</summary>
public sealed class ScriptHttpHandler : HttpMessageHandler
{
    /// <summary>Whether redirects are followed. The default is true.</summary>
    public bool AllowAutoRedirect { get; set; } = true;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var body = request.Content is { } content
            ? await content.ReadAsByteArrayAsync(cancellationToken)
            : null;
        var headers = request
            .Headers.NonValidated.Concat(request.Content?.Headers.NonValidated ?? default)
            .Where(header => header.Key != "Content-Length")
            .Select(header => KeyValuePair.Create(header.Key, header.Value.ToString()));
        try
        {
            var reply = await new Operation("fetch")
                .With("url", request.RequestUri?.AbsoluteUri)
                .With("method", request.Method.Method)
                .With("redirect", AllowAutoRedirect ? null : "manual")
                .WithHeaders(headers)
                .SendAsync(body, cancellationToken);
            return ToResponse(request, reply);
        }
        catch (HostException error)
        {
            throw new HttpRequestException(error.Message, error);
        }
    }

    private static HttpResponseMessage ToResponse(HttpRequestMessage request, HostReply reply)
    {
        var json = reply.Parse();
        if (json.GetProperty("redirected").GetBoolean())
        {
            request.RequestUri = new(json.Text("url")!);
        }

        var response = new HttpResponseMessage(
            (HttpStatusCode)json.GetProperty("status").GetInt32()
        )
        {
            RequestMessage = request,
            Content = new ByteArrayContent(reply.Body),
        };
        foreach (var (name, value) in json.Headers())
        {
            if (!response.Headers.TryAddWithoutValidation(name, value))
            {
                response.Content.Headers.TryAddWithoutValidation(name, value);
            }
        }

        return response;
    }
}
