using System.Net.Http.Headers;
using System.Text.Json;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Nodes;

/// <summary>
/// HTTP client for one node. It uses no proxy and follows no redirects, because the API key could
/// otherwise be sent to other servers. Thread-safe.
/// </summary>
internal sealed class NodeClient : IDisposable
{
    /// <summary>Common prefix of the paths in the management API.</summary>
    public const string Api = "_waverless/api/v1/";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);
    private readonly HttpClient _http;
    private bool _hasTenants;

    /// <summary>Creates a client without connecting to the node.</summary>
    /// <exception cref="ToolException">
    /// The key contains characters that are invalid in a header.
    /// </exception>
    public NodeClient(Uri url, string? key)
    {
        if (key?.Any(c => c is < ' ' or > '~') == true)
        {
            throw ToolException.Usage(
                "The API key contains characters that are invalid in an HTTP header; "
                    + "expected printable ASCII characters."
            );
        }

        Url = url;
        _http = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                UseCookies = false,
                ConnectTimeout = ConnectTimeout,
            }
        )
        {
            BaseAddress = new Uri(url.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/"),
            // No limit, because draining a node or making a backup can take very long.
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (key is not null)
        {
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Bearer",
                key
            );
        }
    }

    public Uri Url { get; }

    /// <summary>The tenant as which requests run. Null for all tenants.</summary>
    public string? Tenant { get; init; }

    /// <summary>Reads a JSON object from the management API.</summary>
    /// <param name="path">Path relative to the API, such as <c>apps</c>.</param>
    /// <param name="query">Query parameters.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <exception cref="ToolException">The node is unreachable or returned an error.</exception>
    public Task<JsonElement> GetAsync(string path, QueryText query, CancellationToken ct) =>
        ReadJsonAsync(HttpMethod.Get, path, query, null, ct);

    /// <inheritdoc cref="GetAsync(string, QueryText, CancellationToken)"/>
    public Task<NodeResponse<T>> GetAsync<T>(string path, QueryText query, CancellationToken ct) =>
        SendJsonAsync<T>(HttpMethod.Get, path, query, null, ct);

    /// <summary>Sends a POST request to the management API and returns the response.</summary>
    /// <exception cref="ToolException">The node is unreachable or returned an error.</exception>
    public Task<NodeResponse<T>> PostAsync<T>(
        string path,
        QueryText query,
        HttpContent? body,
        CancellationToken ct
    ) => SendJsonAsync<T>(HttpMethod.Post, path, query, body, ct);

    /// <summary>Sends a request to the management API and returns the response.</summary>
    /// <exception cref="ToolException">The node is unreachable or returned an error.</exception>
    public async Task<NodeResponse<T>> SendJsonAsync<T>(
        HttpMethod method,
        string path,
        QueryText query,
        HttpContent? body,
        CancellationToken ct
    ) => new(await ReadJsonAsync(method, path, query, body, ct));

    private async Task<JsonElement> ReadJsonAsync(
        HttpMethod method,
        string path,
        QueryText query,
        HttpContent? body,
        CancellationToken ct
    )
    {
        using var response = await SendAsync(method, Api + path, query, body, ct);
        return await NodeFailures.ReadJsonAsync(response, Url, ct);
    }

    /// <summary>
    /// Sends a request. Returns a successful response whose body has not been read.
    /// </summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="path">Path relative to the node's address.</param>
    /// <param name="query">Query parameters.</param>
    /// <param name="body">Body of the request. Null if there is none.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <exception cref="ToolException">The node is unreachable or returned an error.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        QueryText query,
        HttpContent? body,
        CancellationToken ct
    )
    {
        if (Tenant is not null && path != Api + "session")
        {
            // A host without tenants ignores the parameter in many routes, also in those that delete.
            _hasTenants =
                _hasTenants
                || (await GetAsync<SessionInfo>("session", QueryText.None, ct)).Value.Tenancy
                    is not null;
            query = _hasTenants
                ? query.With("tenant", Tenant)
                : throw ToolException.Usage("The host has no tenants. Omit --tenant.");
        }

        using var request = new HttpRequestMessage(method, path + query) { Content = body };
        HttpResponseMessage response;
        try
        {
            response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        }
        catch (HttpRequestException e)
        {
            throw NodeFailures.Unreachable(Url, e);
        }

        if (response.IsSuccessStatusCode)
        {
            return response;
        }

        using (response)
        {
            throw await NodeFailures.ReadAsync(response, Url, ct);
        }
    }

    /// <summary>Opens a stream of server-sent events.</summary>
    /// <exception cref="ToolException">The node is unreachable or returned an error.</exception>
    public async Task<NodeEvents> ListenAsync(string path, QueryText query, CancellationToken ct) =>
        new(await SendAsync(HttpMethod.Get, Api + path, query, null, ct), Url);

    public void Dispose() => _http.Dispose();
}
