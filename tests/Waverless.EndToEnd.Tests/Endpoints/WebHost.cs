using System.Net.Http.Headers;
using System.Security.Claims;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.AspNetCore;
using Waverless.Hosting;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>A web host with data in memory, whose middleware and services a test chooses.</summary>
internal sealed class WebHost(WebApplication app) : IAsyncDisposable
{
    public HttpClient Client { get; } =
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
        {
            BaseAddress = new Uri(app.Urls.First()),
        };

    public IServiceProvider Services => app.Services;

    /// <param name="waverless">Adds the functions.</param>
    /// <param name="build">Adds services.</param>
    /// <param name="use">Adds middleware and the host's own endpoints.</param>
    /// <param name="http">Sets the options of the endpoints.</param>
    /// <param name="conventions">Adds conventions to all endpoints of the node.</param>
    public static async Task<WebHost> StartAsync(
        Action<IWaverlessBuilder> waverless,
        Action<WebApplicationBuilder>? build = null,
        Action<WebApplication>? use = null,
        Action<WaverlessHttpOptions>? http = null,
        Action<IEndpointConventionBuilder>? conventions = null
    )
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddWaverless(node => waverless(node.UseMemory()));
        build?.Invoke(builder);
        var app = builder.Build();
        try
        {
            use?.Invoke(app);
            var mapped = app.MapWaverless(http);
            conventions?.Invoke(mapped);
            await app.StartAsync();
            return new WebHost(app);
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds the default scheme <c>User</c> and the scheme <c>Partner</c>.</summary>
    public static void AddSignIn(WebApplicationBuilder builder) =>
        builder
            .Services.AddAuthorization()
            .AddAuthentication("User")
            .AddScheme<AuthenticationSchemeOptions, ClaimsInHeader>("User", null)
            .AddScheme<AuthenticationSchemeOptions, ClaimsInHeader>("Partner", null);

    public static StringContent Content(string text, string type = "application/json") =>
        new(text, Encoding.UTF8, MediaTypeHeaderValue.Parse(type));

    /// <param name="line">The method and the path, such as <c>GET /a/b</c>.</param>
    /// <param name="content">The body. Null for none.</param>
    /// <param name="headers">Headers such as <c>Name: value</c>.</param>
    public async Task<Reply> SendAsync(
        string line,
        HttpContent? content = null,
        params string[] headers
    )
    {
        var parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1])
        {
            Content = content,
        };
        foreach (var header in headers.Select(header => header.Split(": ", 2)))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        using var response = await Client.SendAsync(request);
        return new Reply(
            (int)response.StatusCode,
            await response.Content.ReadAsStringAsync(),
            response
                .Headers.Concat(response.Content.Headers)
                .ToDictionary(header => header.Key, header => string.Join(", ", header.Value))
        );
    }

    public Task<Reply> PostAsync(string path, string json, params string[] headers) =>
        SendAsync($"POST {path}", Content(json), headers);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await app.StopAsync();
        await app.DisposeAsync();
    }

    /// <summary>Reads claims such as <c>sub=1;name=Ada</c> from the header with the scheme's name.</summary>
    private sealed class ClaimsInHeader(
        IOptionsMonitor<AuthenticationSchemeOptions> options,
        ILoggerFactory loggers,
        UrlEncoder encoder
    ) : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            var claims = Request
                .Headers[Scheme.Name]
                .ToString()
                .Split(';', StringSplitOptions.RemoveEmptyEntries)
                .Select(claim => claim.Split('='))
                .Select(claim => new Claim(claim[0], claim[1]))
                .ToList();
            var user = new ClaimsPrincipal(new ClaimsIdentity(claims, Scheme.Name, "name", "role"));
            return Task.FromResult(
                claims.Count == 0
                    ? AuthenticateResult.NoResult()
                    : AuthenticateResult.Success(new AuthenticationTicket(user, Scheme.Name))
            );
        }
    }
}

/// <summary>A response that was read completely.</summary>
internal sealed record Reply(int Status, string Body, Dictionary<string, string> Headers)
{
    public override string ToString() => $"{Status} {Body}";
}
