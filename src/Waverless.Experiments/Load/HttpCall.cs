using System.Net.Http.Headers;

namespace Waverless.Experiments.Load;

/// <summary>An HTTP request that is sent repeatedly.</summary>
/// <param name="Url">Address of the request.</param>
/// <param name="Method">HTTP method.</param>
internal sealed record HttpCall(Uri Url, HttpMethod Method)
{
    /// <summary>Body of the request. Null if it has none.</summary>
    public byte[]? Body { get; init; }

    public string? ContentType { get; init; }

    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>Time limit for the complete response.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    public HttpRequestMessage ToRequest()
    {
        var request = new HttpRequestMessage(Method, Url);
        foreach (var (name, value) in Headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        if (Body is not null)
        {
            request.Content = new ByteArrayContent(Body);
            request.Content.Headers.ContentType = ContentType is null
                ? null
                : MediaTypeHeaderValue.Parse(ContentType);
        }

        return request;
    }
}
