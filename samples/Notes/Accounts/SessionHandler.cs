using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Waverless.Entities;
using Waverless.Kv;

namespace Notes.Accounts;

/// <summary>Finds the user of a request by the session cookie.</summary>
internal sealed class SessionHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory logger,
    UrlEncoder encoder,
    [FromKeyedServices("auth")] IKvStore store
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
{
    public const string SchemeName = "session";

    /// <summary>Type of the claim with the id of the session.</summary>
    public const string SessionClaim = "session";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (!Request.Cookies.TryGetValue(SessionCookie.Name, out var token))
        {
            return AuthenticateResult.NoResult();
        }

        var key = Session.KeyOf(SessionCookie.IdOf(token));
        if (await store.GetAsync(key) is not { } session)
        {
            return AuthenticateResult.Fail("The session has ended.");
        }

        var now = TimeProvider.GetUtcNow();
        if (now - session.Seen > TimeSpan.FromHours(1))
        {
            // Changes nothing if the user has signed out meanwhile.
            _ = await store.TryUpdateAsync(
                key,
                old => old with { Seen = now },
                SessionCookie.Lifetime
            );
        }

        var identity = new ClaimsIdentity(
            [new(ClaimTypes.Name, session.User), new(SessionClaim, session.Id)],
            Scheme.Name
        );
        return AuthenticateResult.Success(new(new ClaimsPrincipal(identity), Scheme.Name));
    }
}
