using System.Net;
using System.Text;

namespace Waverless.Buckets.Support;

/// <summary>Lets a test answer a client's requests, or change the answers of the server.</summary>
/// <param name="answer">Gets each request, and a function that passes the request to the server.</param>
public sealed class Proxy(Func<ProxiedRequest, Task<HttpResponseMessage>> answer)
    : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
{
    private int _count;

    public int Count => _count;

    /// <summary>Returns an error in the form of both services.</summary>
    public static Task<HttpResponseMessage> Error(int status, string code, string message = "No.")
    {
        var response = Xml($"<Error><Code>{code}</Code><Message>{message}</Message></Error>");
        response.StatusCode = (HttpStatusCode)status;
        response.Headers.Add("x-ms-error-code", code);
        return Task.FromResult(response);
    }

    public static HttpResponseMessage Xml(string text) =>
        new() { Content = new StringContent(text, Encoding.UTF8, "application/xml") };

    /// <summary>Keeps the headers of a response, and only the first half of its body.</summary>
    public static async Task<HttpResponseMessage> CutAsync(
        HttpResponseMessage response,
        bool isQuiet
    )
    {
        using var whole = response.Content;
        var bytes = await whole.ReadAsByteArrayAsync();
        response.Content = new StreamContent(new CutStream(bytes[..(bytes.Length / 2)], isQuiet));
        foreach (var (name, values) in whole.Headers)
        {
            response.Content.Headers.TryAddWithoutValidation(name, values);
        }

        return response;
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    ) =>
        answer(
            new(
                Interlocked.Increment(ref _count),
                request,
                () => base.SendAsync(request, cancellationToken),
                cancellationToken
            )
        );

    private sealed class CutStream(byte[] bytes, bool isQuiet) : MemoryStream(bytes)
    {
        // The other reads of a derived MemoryStream call this one.
        public override int Read(byte[] buffer, int offset, int count) =>
            Position < Length || isQuiet
                ? base.Read(buffer, offset, count)
                : throw new IOException("The connection was reset.");
    }
}

/// <summary>A request of a client. The first has the number 1.</summary>
public sealed record ProxiedRequest(
    int Number,
    HttpRequestMessage Message,
    Func<Task<HttpResponseMessage>> ForwardAsync,
    CancellationToken Ct
);
