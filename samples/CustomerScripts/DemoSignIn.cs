using System.Security.Cryptography;
using System.Security.Principal;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace CustomerScripts;

/// <summary>Signs in any tenant without a password. Replace it with your own authentication.</summary>
internal sealed class DemoSignIn(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory loggers
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, UrlEncoder.Default)
{
    private static readonly Dictionary<string, string> Tokens = Tenant.All.ToDictionary(
        tenant => tenant.Id,
        _ => RandomNumberGenerator.GetHexString(32)
    );

    public static IResult IssueToken(string id) =>
        Tokens.TryGetValue(id, out var token) ? Results.Json(token) : Results.NotFound();

    protected override Task<AuthenticateResult> HandleAuthenticateAsync() =>
        Task.FromResult(
            Tokens
                .FirstOrDefault(pair => Request.Headers.Authorization == $"Bearer {pair.Value}")
                .Key
                is { } id
                ? AuthenticateResult.Success(new(new(new GenericIdentity(id)), Scheme.Name))
                : AuthenticateResult.NoResult()
        );
}
