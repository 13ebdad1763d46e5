using System.Net.Http.Headers;
using System.Text;

namespace Waverless.Telemetry.Loki;

/// <summary>The address, the credentials and the tenant for requests to Loki.</summary>
internal sealed class LokiTarget
{
    private const string PushPath = "/loki/api/v1/push";
    private const string TenantHeader = "X-Scope-OrgID";

    private readonly AuthenticationHeaderValue? _credentials;
    private readonly string? _tenant;

    /// <summary>Creates a target from the address of a Loki server.</summary>
    /// <param name="address">
    /// Address of a Loki server or of its push API. It can contain a user name and a password.
    /// </param>
    /// <param name="tenant">
    /// Tenant that the lines belong to. Null if Loki runs without tenants.
    /// </param>
    public LokiTarget(Uri address, string? tenant)
    {
        _tenant = tenant;
        if (address.UserInfo.Length > 0)
        {
            var user = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(address.UserInfo));
            _credentials = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(user));
        }

        var path = address.AbsolutePath.TrimEnd('/');
        Address = new UriBuilder(address)
        {
            UserName = "",
            Password = "",
            Path = path.EndsWith(PushPath, StringComparison.Ordinal) ? path : path + PushPath,
        }.Uri;
    }

    /// <summary>Address of the push API, without credentials.</summary>
    public Uri Address { get; }

    /// <summary>Creates a request that sends a body to the push API.</summary>
    public HttpRequestMessage CreateRequest(ReadOnlyMemory<byte> body)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, Address)
        {
            Content = new ReadOnlyMemoryContent(body),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Authorization = _credentials;
        if (_tenant is not null)
        {
            request.Headers.Add(TenantHeader, _tenant);
        }

        return request;
    }
}
